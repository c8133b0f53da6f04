"""Executes each printed recipe and its plain twin under faults, on real servers.

Usage: .venv/bin/python -B main.py [RECIPE...]

Without names, it runs all recipes, and fails if a recipe file was not executed.
"""

import signal
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass

import printed
import servers
from aws import Aws, moto
from aws_jobs import AwsJob
from database import Database, Mariadb, Postgres
from expected import KINDS, Harms, Kind
from faults import Fault, Run, no_fault
from job import Job
from payments import PaymentService, payment_service
from printed import Program
from redis import Redis
from worker import OPEN_TRANSACTION


@dataclass
class Case:
    """One program on one store."""

    name: str
    is_plain: bool
    store: str
    job: Job
    faults: tuple[Fault, ...]
    harms: Harms


def cases(
    kind: Kind, store: Database | Aws, service: PaymentService, wanted: set[str]
) -> Iterator[Case]:
    """Each case replaces the tables of the one before it."""

    def job(program: Program) -> Job:
        if issubclass(kind.job, AwsJob):
            assert isinstance(store, Aws)
            return kind.job(program, store)
        assert isinstance(store, Database)
        return kind.job(program, store, service)

    if issubclass(kind.job, AwsJob) != isinstance(store, Aws):
        return
    product, errors = (None, {}) if isinstance(store, Aws) else (store.product, store.errors())
    recipes = [it for it in kind.recipes if it.name in wanted and it.product in (None, product)]
    # A plain twin only shows that the faults do harm, so one setting of autocommit is enough.
    if recipes and (isinstance(store, Aws) or store.autocommit):
        name = f"plain {kind.plain.function.__name__}"
        yield Case(name, True, store.name, job(kind.plain), kind.faults, kind.harms)
    for it in recipes:
        program = printed.load(it.name, errors)
        yield Case(it.name, False, store.name, job(program), it.faults(kind), it.harms)


def check(case: Case, redis: Redis) -> tuple[int, list[str]]:
    """Prints the harms of a case. Returns the number of runs, and each unexpected result."""
    rehearsal = Run(case.job, 0, redis)
    no_fault(rehearsal)
    steps = rehearsal.first.steps
    runs, cells, problems = 0, [], []
    for fault in case.faults:
        points = [0]
        if fault.strikes_at:
            points = [point for point, step in enumerate(steps) if fault.strikes_at(step)]
        assert points, f"{fault.name} never strikes {case.name}"
        expected = case.harms.get(fault, set())
        title = f"{case.name} ({case.store}), {fault.name}"
        harms, harmed = set(), 0
        for point in points:
            run = Run(case.job, point, redis)
            fault.inject(run)
            if case.is_plain:
                # The plain jobs do not roll back after an error.
                run.first.mistakes.discard(OPEN_TRANSACTION)
            found = run.harms()
            harms |= found
            harmed += bool(found)
            if found - expected:
                place = f" at step {point}, {steps[point].name}" if fault.strikes_at else ""
                problems.append(f"{title}{place}: {words(found - expected)}")
        if expected - harms:
            problems.append(f"{title}: no run showed {words(expected - harms)}")
        if harms:
            cells.append(f"{fault.name} {harmed}/{len(points)}: {words(harms)}")
        runs += len(points)
    print(f"{case.name:<22} {case.store:<26} {runs:>3} runs  {'; '.join(cells) or 'no harm'}")
    return runs, problems


def words(harms: set[str]) -> str:
    return ", ".join(sorted(harms))


def main() -> int:
    # Exit through the `finally` blocks, which stop the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    wanted = set(sys.argv[1:]) or printed.names() | {r.name for k in KINDS for r in k.recipes}
    total, problems, executed = 0, [], set()
    with ExitStack() as stack:
        postgres = stack.enter_context(servers.postgres())
        mariadb = stack.enter_context(servers.mariadb())
        redis = stack.enter_context(Redis("127.0.0.1", stack.enter_context(servers.redis())))
        service = stack.enter_context(payment_service())
        stores: list[Database | Aws] = [stack.enter_context(moto())]
        stores += [Postgres(postgres, autocommit) for autocommit in (True, False)]
        stores += [Mariadb(mariadb, autocommit) for autocommit in (True, False)]
        for kind in KINDS:
            for store in stores:
                for case in cases(kind, store, service, wanted):
                    runs, unexpected = check(case, redis)
                    total += runs
                    problems += unexpected
                    executed.add(case.name)
    problems += [f"{name}: no test executes it" for name in sorted(wanted - executed)]
    for problem in problems:
        print(f"WRONG: {problem}")
    print(f"{total} runs, {len(problems)} unexpected results")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
