"""Add one to the stock, under a lock with the option that the first argument names."""

import sys
import time

import redis
from pottery import Redlock

OPTION, WORK = sys.argv[1], float(sys.argv[2])  # the work is in seconds


def main() -> None:
    client = redis.Redis(host="127.0.0.1", port=6379)
    options = {"fraction": {"auto_release_time": 2.9}, "renewal": {}}[OPTION]
    with Redlock(key="stock", masters={client}, **options) as lock:
        print("working", flush=True)
        stock = int(client.get("stock") or 0)
        steps, rest = divmod(WORK, 5)
        for _ in range(int(steps)):  # the actual work, with a renewal after each step
            time.sleep(5)
            lock.extend()
        time.sleep(rest)
        client.set("stock", stock + 1)
        print(f"stock: {stock + 1}", flush=True)


try:
    main()
except Exception as error:
    print(" ".join(f"error: {type(error).__name__}: {error}".split()), flush=True)
    sys.exit(1)
