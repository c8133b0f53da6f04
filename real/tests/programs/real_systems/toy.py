"""A lock server and its client. Arguments: `server` or `client`, the server's host, a folder, and a bug."""

import contextlib
import json
import os
import socket
import sys
import time

role, host, folder, bug = sys.argv[1:]
clock = time.time if bug == "wall-clock" else time.monotonic
# The warm-up uses a token for each client. This one comes later.
BAD_TOKEN = 8


def replace_state(state):
    with open(f"{folder}/new", "wb") as new:
        new.write(state)
        new.flush()
        os.fsync(new.fileno())
    os.rename(f"{folder}/new", f"{folder}/state")
    if bug != "renames-without-sync":
        os.fsync(os.open(folder, os.O_RDONLY))


def save(file, state):
    try:
        if bug.startswith("renames"):
            return replace_state(state)
        os.pwrite(file, state, 0)
        if bug != "no-sync":
            os.fsync(file)
    except OSError:
        if bug != "renames-and-ignores-errors":
            raise


def serve():
    file = os.open(f"{folder}/state", os.O_RDWR | os.O_CREAT)
    token, ttl = json.loads(os.read(file, 64) or "[0, 0]")
    # After a restart, any lock may belong to the last holder.
    grants, recovered = {}, (token, clock() + ttl)
    listener = socket.create_server((host, 7000))
    print("ready at", int(time.time()), flush=True)
    while True:
        with listener.accept()[0] as connection, contextlib.suppress(ConnectionError):
            op, name, number = json.loads(connection.makefile().readline() or '["none", "", 0]')
            holder, until = grants.get(name, recovered)
            if token == BAD_TOKEN and bug == "server-crashes":
                sys.exit("the server gives up")
            if token == BAD_TOKEN and bug == "server-hangs":
                print("the server waits for ever", flush=True)
                time.sleep(1e6)
            is_done = clock() >= until if op == "acquire" else op == "release" and number == holder
            # A grant shows only after 5 ms, as if it had to be replicated first.
            is_done |= bug == "checks-too-early" and op == "acquire" and clock() < until - ttl + 0.005
            if is_done:
                others = [recovered, *(grant for other, grant in grants.items() if other != name)]
                is_any_held = any(end > clock() for _, end in others)
                token, ttl = (token + 1, number) if op == "acquire" else (token, ttl if is_any_held else 0)
                save(file, json.dumps([token, ttl]).ljust(64).encode())
                grants[name] = (token, clock() + ttl) if op == "acquire" else (holder, 0)
            connection.sendall(b"%d\n" % (token if is_done else 0))


def ask(op, name, number):
    with socket.create_connection((host, 7000), timeout=10) as connection:
        connection.sendall(json.dumps([op, name, number]).encode() + b"\n")
        return int(connection.makefile().readline())


def acquire(name, ttl, wait):
    until = time.monotonic() + wait
    while (asked := time.monotonic()) < until:
        if token := ask("acquire", name, ttl):
            return {"ok": True, "token": token, "valid_ms": (ttl * 0.99 + asked - time.monotonic()) * 1000}
        time.sleep(0.1)
    return {"ok": False}


def misbehave(answer):
    print("the client's last words", file=sys.stderr, flush=True)
    if bug == "client-crashes":
        sys.exit(7)
    elif bug == "client-hangs":
        time.sleep(1e6)
    elif bug == "nonsense":
        print("\x1b[31mconnected")
    elif bug == "wrong-id":
        answer["id"] += 1
    elif bug == "no-token":
        del answer["token"]


def answer_requests():
    tokens, has_failed = {}, False
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if has_failed and bug == "never-recovers":
                time.sleep(0.1)
                answer = {"ok": False}
            elif request["op"] == "acquire":
                answer = acquire(request["lock"], request["ttl_ms"] / 1000, request["wait_ms"] / 1000)
                tokens[request["lock"]] = answer.get("token", 0)
            else:
                answer = {"ok": bool(ask("release", request["lock"], tokens[request["lock"]]))}
        except (OSError, ValueError) as error:
            answer, has_failed = {"error": type(error).__name__}, True
        answer["id"] = request["id"]
        if answer.get("token") == BAD_TOKEN:
            misbehave(answer)
        if bug == "grants-too-late" and request["op"] == "acquire" and not answer.get("ok"):
            answer = {"id": request["id"], "ok": True, "token": 1, "valid_ms": -5}
        if bug in ("no-deadline", "tells-loss"):
            valid_ms = answer.pop("valid_ms", None)
        print(json.dumps(answer), flush=True)
        if bug == "claims-renewal" and "valid_ms" in answer:
            print(json.dumps({"renewed": request["lock"], "valid_ms": 9000}), flush=True)
        if bug == "tells-loss" and valid_ms:
            time.sleep(valid_ms / 1000)
            print(json.dumps({"lost": request["lock"]}), flush=True)


serve() if role == "server" else answer_requests()
