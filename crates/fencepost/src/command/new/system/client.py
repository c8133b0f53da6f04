"""A client for fencepost. Put your own library into `acquire` and `release`.

Standard output is for answers only. If the library reports that a lock is gone or was renewed,
print {"lost": name} or {"renewed": name, "valid_ms": 9000} at any time.
"""

import json
import socket
import sys
import time
import uuid
from typing import Any

HOSTS = sys.argv[1].split(",")
DELETE_OWN = "\"return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0\""
held: dict[str, str] = {}


def redis(command: str) -> str:
    with socket.create_connection((HOSTS[0], 6379), timeout=0.5) as connection:
        connection.sendall(f"{command}\r\n".encode())
        return connection.makefile().readline().strip()


def acquire(name: str, ttl_ms: int, wait_ms: int) -> dict[str, Any]:
    """A grant may have a "token". "valid_ms" says for how long from now it can be relied on."""
    value, until = uuid.uuid4().hex, time.monotonic() + wait_ms / 1000
    while (asked := time.monotonic()) < until:
        if redis(f"SET {name} {value} NX PX {ttl_ms}") == "+OK":
            held[name] = value
            return {"ok": True, "valid_ms": ttl_ms - (time.monotonic() - asked) * 1000}
        time.sleep(0.05)
    return {"ok": False}


def release(name: str) -> dict[str, Any]:
    return {"ok": redis(f"EVAL {DELETE_OWN} 1 {name} {held.pop(name)}") == ":1"}


for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["op"] == "acquire":
            answer = acquire(request["lock"], request["ttl_ms"], request["wait_ms"])
        else:
            answer = release(request["lock"])
    except OSError as error:  # The errors that your library raises if the servers are away.
        answer = {"error": repr(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
