"""The Lock of python-redis-lock, without renewal. The argument is the URL of Redis."""

import sys
import time
from math import ceil, inf

from protocol import Grant, serve
from redis import Redis
from redis_lock import AlreadyAcquired, Lock, NotAcquired  # type: ignore[import-untyped]

server = Redis.from_url(sys.argv[1])


def acquire(name: str, ttl: float, wait: float) -> Grant | None:
    lock = Lock(server, name, expire=ceil(ttl))

    def enter(wait: float) -> bool:
        if wait in (0, inf):
            return bool(lock.acquire(blocking=wait > 0))
        # The library counts whole seconds, and rejects a time-out that is longer than the lease.
        until = time.monotonic() + wait
        while not lock.acquire(timeout=ceil(min(wait, ttl))):
            if (wait := until - time.monotonic()) <= 0:
                return False
        return True

    if not enter(wait):
        return None
    return Grant(lock.release, extend=lambda ttl: lock.extend(ceil(ttl)), enter=enter)


serve(acquire, AlreadyAcquired, NotAcquired)
