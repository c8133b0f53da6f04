"""A worker for `arq app.Worker`. As a script, it adds one job and follows its status."""

import asyncio
import sys

from arq.jobs import JobStatus

from arq import create_pool


async def send_invoice(context: dict[str, object], order: int) -> None:
    await asyncio.sleep(2)
    print(f"sent invoice {order}", flush=True)


class Worker:
    functions = [send_invoice]


async def main() -> None:
    job = await (await create_pool()).enqueue_job("send_invoice", 1)
    while (status := await job.status()) != JobStatus.complete:
        if status == JobStatus.not_found:
            sys.exit("the job is lost")
        await asyncio.sleep(1)


if __name__ == "__main__":
    asyncio.run(main())
