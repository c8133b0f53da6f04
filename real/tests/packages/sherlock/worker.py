"""A job in three steps, which renews its lock after each and gives up if that fails."""

import sys
import time

import redis

import sherlock

client = redis.StrictRedis()
lock = sherlock.RedisLock("lock:stock", client=client, expire=30, timeout=120, retry_interval=0.2)
lock.acquire()
stock = int(client.get("stock") or 0)
for _ in range(3):
    time.sleep(2)
    if not lock.renew():
        sys.exit("lock lost")
client.set("stock", stock + 1)
lock.release()
