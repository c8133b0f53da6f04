"""Add one to the stock, under a lock with the option that the first argument names."""

import sys
import time

import redis
import redis_lock

OPTION, WORK = sys.argv[1], float(sys.argv[2])  # the work is in seconds


def main() -> None:
    client = redis.Redis(host="127.0.0.1", port=6379)
    options = {"fraction": {"expire": 2.9}, "default-client": {"expire": 30, "auto_renewal": True}}[OPTION]
    with redis_lock.Lock(client, "stock", **options):
        print("working", flush=True)
        stock = int(client.get("stock") or 0)
        time.sleep(WORK)  # the actual work
        client.set("stock", stock + 1)
        print(f"stock: {stock + 1}", flush=True)


try:
    main()
except Exception as error:
    print(" ".join(f"error: {type(error).__name__}: {error}".split()), flush=True)
    sys.exit(1)
