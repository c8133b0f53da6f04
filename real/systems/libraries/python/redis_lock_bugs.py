"""Shows that python-redis-lock does not wait as long as asked. The argument is the Unix socket of Redis."""

import sys

import redis
from native import compare
from redis_lock import Lock  # type: ignore[import-untyped]

URL = f"unix://{sys.argv[1]}"


def wait_raises(way_round: bool) -> bool:
    server = redis.Redis.from_url(URL, socket_timeout=15) if way_round else redis.Redis.from_url(URL)
    holder, waiter = (Lock(server, f"orders-{way_round}", expire=10) for _ in range(2))
    assert holder.acquire()
    try:
        waiter.acquire(timeout=7)
    except redis.TimeoutError:
        return True
    return False


compare("a wait of 7 s raises TimeoutError", wait_raises)
