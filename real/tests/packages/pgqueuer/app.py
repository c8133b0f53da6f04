"""A schedule that prints a line each minute. As a script, it creates the tables."""

import asyncio

import asyncpg
from pgqueuer.db import AsyncpgDriver
from pgqueuer.models import Schedule
from pgqueuer.queries import Queries

from pgqueuer import PgQueuer


async def connect() -> AsyncpgDriver:
    return AsyncpgDriver(await asyncpg.connect("postgres://postgres@127.0.0.1:5432/postgres"))


async def main() -> PgQueuer:
    pgq = PgQueuer(await connect())

    @pgq.schedule("report", "* * * * *")
    async def report(schedule: Schedule) -> None:
        print(f"fired minute {int(schedule.updated.timestamp()) // 60}", flush=True)

    return pgq


async def install() -> None:
    await Queries(await connect()).install()


if __name__ == "__main__":
    asyncio.run(install())
