"""Asks for an invoice, and waits for it."""

import asyncio

from tasks import queue

print("got invoice", asyncio.run(queue.apply("invoice", order=1, key="invoice-1", timeout=120)))
