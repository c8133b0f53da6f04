"""Add one to the stock, one worker at a time."""

import sys
import threading
import time
from contextlib import contextmanager

import redis
from kazoo.client import KazooClient, KazooState

WORK = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5  # in seconds
lost = threading.Event()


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


def add_one(client):
    print("working", flush=True)
    stock = int(client.get("stock") or 0)
    time.sleep(WORK)  # the actual work
    if lost.is_set():
        sys.exit(1)
    client.set("stock", stock + 1)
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
try:
    with report("error"):
        add_one(client)
finally:
    with report("release failed"):
        zookeeper.remove_listener(on_state)
        if not lock.release():
            raise RuntimeError("release() returned False")
        zookeeper.stop()
