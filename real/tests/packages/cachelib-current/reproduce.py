"""A process that is killed during RedisCache.add leaves a key that never expires, despite its time-out.

`add` sends SETNX and then EXPIRE. One SET with NX and EX would do both.

pip install cachelib redis
REDIS_URL=redis://... python reproduce.py    # an empty database
"""

import itertools
import os
import signal
import time

from cachelib import RedisCache
from redis import Redis

redis = Redis.from_url(os.environ["REDIS_URL"])
for worker in range(20):
    if (pid := os.fork()) == 0:
        cache = RedisCache(redis)
        for number in itertools.count():
            cache.add(f"added:{worker}:{number}", True, timeout=60)
    while not redis.exists(f"added:{worker}:10"):
        time.sleep(0.01)
    os.kill(pid, signal.SIGTERM)
    os.waitpid(pid, 0)
stuck = sum(redis.ttl(key) == -1 for key in redis.scan_iter("added:*", count=1000))
print(f"{stuck} of 20 killed processes left a key that never expires")
