import asyncio

from saq import Queue

queue = Queue.from_url("redis://127.0.0.1:6379")


async def invoice(ctx: object, *, order: int) -> int:
    await asyncio.sleep(0.2)
    print(f"sent invoice {order}", flush=True)
    return order


settings = {"queue": queue, "functions": [invoice], "concurrency": 1}
