"""An arq job. Run as a script, this file adds it to the queue."""

import asyncio
from typing import Any

from arq import create_pool


async def charge(_context: dict[str, Any], order: int) -> None:
    print(f"start order {order}")
    await asyncio.sleep(2)
    print(f"charged order {order}")


class WorkerSettings:
    functions = [charge]


async def enqueue() -> None:
    redis = await create_pool()
    await redis.enqueue_job("charge", 1)


if __name__ == "__main__":
    asyncio.run(enqueue())
