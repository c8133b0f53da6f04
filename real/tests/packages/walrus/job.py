"""Adds one to a number, under a lock with a lease of two minutes."""

import time

from walrus import Database

db = Database()
with db.lock("stock", ttl=120_000):
    stock = int(db.get("stock") or 0)
    time.sleep(0.5)
    db.set("stock", stock + 1)
