"""Asks for an invoice, and waits for it. With an argument, it only creates the tables."""

import asyncio
import sys

from tasks import queue


async def main() -> None:
    await queue.connect()
    try:
        if not sys.argv[1:]:
            print("got invoices", await queue.map("invoice", [{"order": 1, "timeout": 600}]))
    finally:
        await queue.disconnect()


asyncio.run(main())
