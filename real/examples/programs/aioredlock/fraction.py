"""Add one to the stock, under a lock whose lease is not a whole number of seconds."""

import asyncio
import sys

import redis.asyncio as redis
from aioredlock import Aioredlock

WORK = float(sys.argv[1])  # in seconds


async def main() -> None:
    client = redis.Redis(host="127.0.0.1", port=6379)
    locks = Aioredlock([("127.0.0.1", 6379)], retry_count=100)
    async with await locks.lock("lock:stock", lock_timeout=2.9):
        print("working", flush=True)
        stock = int(await client.get("stock") or 0)
        await asyncio.sleep(WORK)  # the actual work
        await client.set("stock", stock + 1)
        print(f"stock: {stock + 1}", flush=True)
    await locks.destroy()
    await client.aclose()


try:
    asyncio.run(main())
except Exception as error:
    print(" ".join(f"error: {type(error).__name__}: {error}".split()), flush=True)
    sys.exit(1)
