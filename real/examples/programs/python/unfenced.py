"""Add one to the stock, one worker at a time."""

import sys
import time
from contextlib import contextmanager

import redis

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
    client = redis.Redis(host="127.0.0.1", port=6379)
    lock = client.lock("lock:stock", timeout=30, sleep=0.2, blocking_timeout=600)
    if not lock.acquire():
        raise TimeoutError("the lock is still taken after ten minutes")
try:
    with report("error"):
        add_one(client)
finally:
    with report("release failed"):
        lock.release()
