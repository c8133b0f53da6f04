"""Add one to the stock, one worker at a time."""

import sys
import time
from contextlib import contextmanager

import redis
import redis_lock

WORK = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5  # in seconds


@contextmanager
def report(label):
    """Print an exception as one line, and exit."""
    try:
        yield
    except Exception as error:
        print(" ".join(f"{label}: {type(error).__name__}: {error}".split()), flush=True)
        sys.exit(1)


def add_one(client):
    print("working", flush=True)
    stock = int(client.get("stock") or 0)
    time.sleep(WORK)  # the actual work
    client.set("stock", stock + 1)
    print(f"stock: {stock + 1}", flush=True)


with report("error"):
    # Waiting for the lock is one long call to Redis, which must not time out.
    client = redis.Redis(host="127.0.0.1", port=6379, socket_timeout=None)
    lock = redis_lock.Lock(client, "stock")  # never expires
    if not lock.acquire(timeout=600):
        raise TimeoutError("the lock is still taken after ten minutes")
try:
    with report("error"):
        add_one(client)
finally:
    with report("release failed"):
        lock.release()
