"""The Lock of redis-py. Arguments: the host of Redis, or those of the sentinels and the primary's name."""

import json
import sys
import time
from typing import Any

from redis import Redis, RedisError, Sentinel
from redis.lock import Lock

hosts = sys.argv[1].split(",")
if len(sys.argv) > 2:
    addresses = [(host, 26379) for host in hosts]
    sentinels = Sentinel(addresses, socket_timeout=0.5)
    server: Redis = sentinels.master_for(sys.argv[2])
else:
    server = Redis(hosts[0], socket_timeout=0.5)
held: dict[str, Lock] = {}


def acquire(name: str, ttl_ms: int, wait_ms: int) -> dict[str, Any]:
    lock = server.lock(name, timeout=ttl_ms / 1000)
    until = time.monotonic() + wait_ms / 1000
    while (asked := time.monotonic()) < until:
        if lock.acquire(blocking=False):
            held[name] = lock
            return {"ok": True, "valid_ms": ttl_ms - (time.monotonic() - asked) * 1000}
        time.sleep(lock.sleep)
    return {"ok": False}


for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["op"] == "acquire":
            answer = acquire(request["lock"], request["ttl_ms"], request["wait_ms"])
        else:
            held.pop(request["lock"]).release()
            answer = {"ok": True}
    except RedisError as error:
        answer = {"error": repr(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
