"""The Lock of redis-py, with a deadline added: the lease counts from the start of the successful attempt.

Arguments: the host of Redis, or those of the sentinels and the primary's name.
"""

import sys
import time

from protocol import Grant, serve
from redis import Redis, Sentinel
from redis.exceptions import LockNotOwnedError

hosts = sys.argv[1].split(",")
if len(sys.argv) > 2:
    addresses = [(host, 26379) for host in hosts]
    sentinels = Sentinel(addresses, socket_timeout=0.5)
    server: Redis = sentinels.master_for(sys.argv[2])
else:
    server = Redis(hosts[0], socket_timeout=0.5)


def acquire(name: str, ttl: float, wait: float) -> Grant | None:
    lock = server.lock(name, timeout=ttl)
    until = time.monotonic() + wait
    while (asked := time.monotonic()) < until:
        if lock.acquire(blocking=False):
            return Grant(lock.release, until=asked + ttl)
        time.sleep(lock.sleep)
    return None


serve(acquire, LockNotOwnedError)
