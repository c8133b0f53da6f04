"""The Redlock of Pottery, without its limit of three extensions. The argument is the URL of Redis."""

import sys
from math import inf

from pottery import ExtendUnlockedLock, Redlock, ReleaseUnlockedLock
from protocol import Grant, serve
from redis import Redis

server = Redis.from_url(sys.argv[1])


def acquire(name: str, ttl: float, wait: float) -> Grant | None:
    lock = Redlock(key=name, masters={server}, auto_release_time=ttl, num_extensions=sys.maxsize)

    def extend(ttl: float) -> None:
        lock.auto_release_time = ttl
        lock.extend()

    if not lock.acquire(blocking=wait > 0, timeout=-1 if wait in (0, inf) else wait):
        return None
    return Grant(
        lock.release, extend=extend, enter=lambda wait: lock.acquire(timeout=wait), status=lock.locked
    )


serve(acquire, ExtendUnlockedLock, ReleaseUnlockedLock)
