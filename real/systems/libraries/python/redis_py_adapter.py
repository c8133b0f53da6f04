"""The Lock of redis-py. The argument is the URL of Redis."""

import sys
from math import inf

from protocol import Grant, serve
from redis import Redis
from redis.exceptions import LockNotOwnedError

server = Redis.from_url(sys.argv[1])


def acquire(name: str, ttl: float, wait: float) -> Grant | None:
    lock = server.lock(name, timeout=ttl)
    if not lock.acquire(blocking=wait > 0, blocking_timeout=None if wait == inf else wait):
        return None
    return Grant(
        lock.release,
        extend=lambda ttl: lock.extend(ttl, replace_ttl=True),
        enter=lambda wait: lock.acquire(blocking_timeout=wait),
        status=lock.owned,
    )


serve(acquire, LockNotOwnedError)
