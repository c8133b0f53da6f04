"""Add one to the stock, one worker at a time."""

import asyncio
import sys
from contextlib import contextmanager, suppress

import redis.asyncio as redis
from aioredlock import Aioredlock, Lock, LockError

WORK = float(sys.argv[1]) if len(sys.argv) > 1 else 0.5  # in seconds


@contextmanager
def report(label):
    """Print an exception as one line, and exit."""
    try:
        yield
    except Exception as error:
        print(" ".join(f"{label}: {type(error).__name__}: {error}".split()), flush=True)
        sys.exit(1)


async def watch(lock: Lock) -> None:
    """The library clears `valid` when a renewal has failed."""
    while lock.valid:
        await asyncio.sleep(0.1)
    print("lock lost: it is no longer valid", flush=True)


async def add_one(client: redis.Redis, lock: Lock) -> None:
    print("working", flush=True)
    stock = int(await client.get("stock") or 0)
    await asyncio.sleep(WORK)  # the actual work
    if not lock.valid:
        return
    await client.set("stock", stock + 1)
    print(f"stock: {stock + 1}", flush=True)


async def main():
    with report("error"):
        client = redis.Redis(host="127.0.0.1", port=6379)
        locks = Aioredlock([("127.0.0.1", 6379)])
        # A larger `retry_count` would also apply to renewals, so the program waits in its own loop.
        for _ in range(1000):
            with suppress(LockError):
                lock = await locks.lock("lock:stock")
                break
            await asyncio.sleep(0.2)
        else:
            raise TimeoutError("the lock is still taken after ten minutes")
    watcher = asyncio.create_task(watch(lock))
    try:
        with report("error"):
            await add_one(client, lock)
        if not lock.valid:
            await watcher
            sys.exit(1)
    finally:
        watcher.cancel()
        with report("release failed"):
            await locks.unlock(lock)
            await locks.destroy()
            await client.aclose()


asyncio.run(main())
