def remind(user: int) -> None:
    print(f"reminded user {user}", flush=True)
