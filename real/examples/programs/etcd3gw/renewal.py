"""Add one to the stock, and renew the lock during the work."""

import sys
import time

import etcd3gw
import redis

WORK = float(sys.argv[1])  # in seconds


def main() -> None:
    client = redis.Redis(host="127.0.0.1", port=6379)
    lock = etcd3gw.client(host="127.0.0.1", port=2379).lock("stock")
    while not lock.acquire():
        time.sleep(0.2)
    try:
        print("working", flush=True)
        stock = int(client.get("stock") or 0)
        steps, rest = divmod(WORK, 15)
        for _ in range(int(steps)):  # the actual work, with a renewal after each step
            time.sleep(15)
            if lock.refresh() <= 0:
                raise RuntimeError("the lease has ended")
        time.sleep(rest)
        client.set("stock", stock + 1)
        print(f"stock: {stock + 1}", flush=True)
    finally:
        lock.release()


try:
    main()
except Exception as error:
    print(" ".join(f"error: {type(error).__name__}: {error}".split()), flush=True)
    sys.exit(1)
