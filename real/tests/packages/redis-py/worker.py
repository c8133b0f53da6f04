"""Adds one to a number. Waits for the lock for at most 5 s."""

import time

import redis

client = redis.StrictRedis()
with client.lock("lock:stock", timeout=30, blocking_timeout=5):
    stock = int(client.get("stock") or 0)
    time.sleep(0.5)
    client.set("stock", stock + 1)
