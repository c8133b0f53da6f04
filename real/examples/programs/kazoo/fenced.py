"""Add one to the stock, one worker at a time, even when a worker loses its lock without noticing."""

import sys
import threading
import time
from contextlib import contextmanager

import redis
from kazoo.client import KazooClient, KazooState

WORK = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5  # in seconds
lost = threading.Event()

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


def on_state(state):
    if state in (KazooState.SUSPENDED, KazooState.LOST) and not lost.is_set():
        lost.set()
        print(f"lock lost: the connection is {state}", flush=True)


def add_one(client, token):
    print("working", flush=True)
    stock = access_stock(client, token)
    time.sleep(WORK)  # the actual work
    if lost.is_set():
        sys.exit(1)
    access_stock(client, token, stock + 1)
    print(f"stock: {stock + 1}", flush=True)


with report("error"):
    client = redis.Redis(host="127.0.0.1", port=6379)
    zookeeper = KazooClient(hosts="127.0.0.1:2181")
    zookeeper.start()
    lock = zookeeper.Lock("/locks/stock")
    if not lock.acquire(timeout=600):
        raise TimeoutError("the lock is still taken after ten minutes")
    zookeeper.add_listener(on_state)
    on_state(zookeeper.state)  # in case it has just changed
    token = int(lock.node[-10:])  # the sequence number of the node
try:
    with report("error"):
        add_one(client, token)
finally:
    with report("release failed"):
        zookeeper.remove_listener(on_state)
        if not lock.release():
            raise RuntimeError("release() returned False")
        zookeeper.stop()
