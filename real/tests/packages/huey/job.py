"""Books a delivery under huey's task lock, and leaves it if another process has the lock."""

import time

import redis
from huey.exceptions import TaskLockedException

from huey import RedisHuey

huey = RedisHuey("shop")
store = redis.StrictRedis()

try:
    with huey.lock_task("stock"):
        stock = int(store.get("stock") or 0)
        time.sleep(0.5)
        store.set("stock", stock + 1)
except TaskLockedException:
    print("already running")
