"""Books two payments to one account, each under the account's lock."""

import asyncio

from redis.asyncio import Redis

from cashews import cache

URL = "redis://127.0.0.1:6379"
cache.setup(URL)
store = Redis.from_url(URL)


@cache.locked(ttl=30, key="account:{account}")
async def book(account: str, amount: int) -> None:
    balance = int(await store.get(f"balance:{account}") or 0)
    await store.set(f"balance:{account}", balance + amount)


async def main() -> None:
    for amount in (10, 25):
        await book("ann", amount)
    await store.close()
    await cache.close()


asyncio.run(main())
