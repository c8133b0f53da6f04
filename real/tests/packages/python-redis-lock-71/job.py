"""Books a delivery under a lock with the default settings."""

import time

import redis
import redis_lock

store = redis.StrictRedis()

with redis_lock.Lock(store, "stock"):
    stock = int(store.get("stock") or 0)
    time.sleep(0.5)
    store.set("stock", stock + 1)
