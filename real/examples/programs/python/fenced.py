"""Add one to the stock, one worker at a time, even when a worker loses its lock without noticing."""

import sys
import time
from contextlib import contextmanager

import redis

WORK = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5  # in seconds

# Reads the stock, or changes it if there is a new value. Returns nothing if a newer token has been here.
# Reading registers the token, too: otherwise an older worker could still overwrite what a newer one has just read.
SCRIPT = """
if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[2]) or 0) then return nil end
redis.call('SET', KEYS[2], ARGV[1])
if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
return tonumber(redis.call('GET', KEYS[1]) or 0)
"""


def access_stock(client, token, *new_value):
    value = client.eval(SCRIPT, 2, "stock", "stock:newest-token", token, *new_value)
    if value is None:
        raise RuntimeError("refused, because another worker has got the lock since")
    return value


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
    token = client.incr("stock:token")
    stock = access_stock(client, token)
    time.sleep(WORK)  # the actual work
    access_stock(client, token, stock + 1)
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
