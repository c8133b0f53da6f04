"""The jobs whose data is in PostgreSQL or MariaDB."""

from abc import abstractmethod
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from itertools import groupby
from typing import Any

import cursor
from database import Database
from job import (
    DONE_TWICE,
    DUPLICATE,
    HALF_DONE,
    HALF_DONE_FOR_A_WHILE,
    LOST_UPDATE,
    NEVER_DONE,
    SPLIT_BRAIN,
    STRAY_CHARGE,
    Job,
    harms_in_sum,
    times_added,
)
from payments import PaymentClient, PaymentService
from printed import Program, parameters
from worker import CONNECT, Ending, Worker

ID = 42
DECISIONS = 2
TABLES = "orders, invoices, accounts, jobs, steps, ticks, leadership"


class SqlJob(Job):
    # The table in which other writers edit or delete the row `ID`.
    table = "orders"
    schema = ["CREATE TABLE orders (id int PRIMARY KEY, state bigint, note int)"]
    rows = [f"INSERT INTO orders (id, state) VALUES ({ID}, 0)"]

    def __init__(self, program: Program, database: Database, service: PaymentService) -> None:
        super().__init__(program)
        self.database = database
        self.service = service
        self.once = " ".join(program.once)
        database.query(f"DROP TABLE IF EXISTS {TABLES}")
        statements = [*self.schema, *program.once]
        self.tables = [it.split()[2] for it in statements if it.startswith("CREATE TABLE")]
        self.first_rows = self.rows + [it for it in statements if it.startswith("INSERT")]
        for sql in statements:
            database.query(sql)

    @abstractmethod
    def arguments(self, worker: Worker) -> dict[str, Any]:
        """The job's arguments, apart from the connection and the lock."""

    def reset(self) -> None:
        for sql in [f"DELETE FROM {table}" for table in self.tables] + self.first_rows:
            self.database.query(sql)

    def run(self, worker: Worker) -> None:
        with worker.running():
            access: dict[str, Any]
            if "connect" in parameters(self.program):
                access = {"connect": partial(cursor.connect, worker, self.database)}
            else:
                db = cursor.SteppedCursor(worker, self.database.session())
                access = {"db": db, "lock": worker}
            if "job_id" in parameters(self.program):
                access["job_id"] = worker.job_id
            self.program.function(**access | self.arguments(worker))

    def write(self, sql: str) -> int:
        """Returns the number of changed rows. It may wait, so it has its own connection."""
        session = self.database.session()
        with closing(session.connection.cursor()) as statement:
            statement.execute(sql)
            count = int(statement.rowcount)
        session.connection.commit()
        session.give_back()
        return count

    def value(self, sql: str) -> Any:
        """The first value of the result; `None` if there is no row."""
        rows = self.database.query(sql)
        return rows[0][0] if rows else None

    def edit(self) -> None:
        version = ", version = version + 1" if "ADD version" in self.once else ""
        self.write(f"UPDATE {self.table} SET note = 1{version} WHERE id = {ID}")

    def is_edited(self) -> bool:
        return bool(self.value(f"SELECT note FROM {self.table} WHERE id = {ID}"))

    def delete(self) -> None:
        self.write(f"DELETE FROM {self.table} WHERE id = {ID}")

    def exists(self) -> bool:
        return bool(self.value(f"SELECT 1 FROM {self.table} WHERE id = {ID}"))

    def has_waiter(self) -> bool:
        return self.database.has_waiter()

    def obstruct(self, worker: Worker) -> None:
        if worker.steps[0].name == CONNECT:
            worker.end_session()
        elif "ADD fence" in self.once:
            self.write("UPDATE orders SET fence = 1000")
        else:
            self.edit()

    def cancel_wait(self, worker: Worker) -> None:
        assert worker.session
        self.database.query(self.database.cancel_statement, worker.session.id)


class UpdateRow(SqlJob):
    """Each worker adds its amount to one row."""

    def arguments(self, worker: Worker) -> dict[str, Any]:
        return {"order_id": ID, "work": lambda state: worker.work(state + worker.amount)}

    def harms(self, workers: list[Worker]) -> set[str]:
        state = self.value("SELECT state FROM orders")
        return set() if state is None else harms_in_sum(state, workers)


class CheckThenInsert(SqlJob):
    """All workers create the invoice of the same order."""

    is_shared = True
    schema = [*SqlJob.schema, "CREATE TABLE invoices (order_id int, amount bigint)"]

    def arguments(self, worker: Worker) -> dict[str, Any]:
        return {"order_id": ID, "work": lambda _: worker.work(worker.amount)}

    def harms(self, workers: list[Worker]) -> set[str]:
        return harms_in_count(self.value("SELECT count(*) FROM invoices"), workers, DUPLICATE)

    def obstruct(self, worker: Worker) -> None:
        if self.once:
            self.write(f"INSERT INTO invoices VALUES ({ID}, 0)")
        else:
            super().obstruct(worker)

    def clear_obstruction(self) -> None:
        self.database.query("DELETE FROM invoices")


class Transfer(SqlJob):
    """Each worker moves its own amount from account 1 to account `ID`."""

    table = "accounts"
    schema = ["CREATE TABLE accounts (id int PRIMARY KEY, balance bigint, note int)"]
    rows = [f"INSERT INTO accounts (id, balance) VALUES (1, 0), ({ID}, 0)"]

    def arguments(self, worker: Worker) -> dict[str, Any]:
        return {"source": 1, "target": ID, "cents": worker.amount}

    def moved(self) -> tuple[int, int | None]:
        """The sums of the debits and of the credits; `None` if the account is deleted."""
        balances = dict(self.database.query("SELECT id, balance FROM accounts"))
        return -balances[1], balances.get(ID)

    def harms(self, workers: list[Worker]) -> set[str]:
        debits, credits = self.moved()
        harms = harms_in_sum(debits, workers)
        if credits is not None:
            harms |= harms_in_sum(credits, workers)
        for worker in workers:
            is_split = times_added(debits, worker) != times_added(credits or 0, worker)
            if is_split and worker.ending is not Ending.DONE:
                harms.add(HALF_DONE)
        return harms

    def obstruct(self, worker: Worker) -> None:
        self.write(f"INSERT INTO jobs VALUES ('{worker.job_id}')")

    def clear_obstruction(self) -> None:
        self.database.query("DELETE FROM jobs")


class SharedTransfer(Transfer):
    """All workers make the same transfer."""

    is_shared = True

    def arguments(self, worker: Worker) -> dict[str, Any]:
        return {"job_id": "transfer-7", "source": 1, "target": ID, "cents": 1}

    def after_failure(self, next_holder: Worker) -> set[str]:
        debits, credits = self.moved()
        return set() if debits == credits else {HALF_DONE_FOR_A_WHILE}

    def harms(self, workers: list[Worker]) -> set[str]:
        debits, credits = self.moved()
        if credits is None:
            return {HALF_DONE} if debits and not any_returned(workers) else set()
        harms = harms_in_count(max(debits, credits), workers, DONE_TWICE)
        return harms or (set() if debits == credits else {HALF_DONE})

    def obstruct(self, worker: Worker) -> None:
        self.write("INSERT INTO steps VALUES ('transfer-7', 1)")

    def clear_obstruction(self) -> None:
        self.database.query("DELETE FROM steps")


class CallService(SqlJob):
    """All workers charge the same pending order."""

    is_shared = True
    schema = ["CREATE TABLE orders (id int PRIMARY KEY, state varchar(16), note int)"]
    rows = [f"INSERT INTO orders (id, state) VALUES ({ID}, 'pending')"]

    def reset(self) -> None:
        super().reset()
        self.service.charges.clear()
        self.is_cancelled = False

    def cancel(self) -> None:
        version = ", version = version + 1" if "ADD version" in self.once else ""
        cancel = f"UPDATE orders SET state = 'cancelled'{version} WHERE state = 'pending'"
        self.is_cancelled = self.write(cancel) == 1

    def arguments(self, worker: Worker) -> dict[str, Any]:
        return {"order_id": ID, "payments": PaymentClient(worker, self.service)}

    def harms(self, workers: list[Worker]) -> set[str]:
        if self.is_cancelled:
            return {STRAY_CHARGE} if self.service.charges else set()
        harms = harms_in_count(len(self.service.charges), workers, DONE_TWICE)
        if any_returned(workers) and self.value("SELECT state FROM orders") in (
            "pending",
            "charging",
        ):
            harms.add("not recorded")
        return harms


class Tick(SqlJob):
    """All workers run tick 1, as machines with different clocks do. It adds 1 to a row."""

    is_shared = True

    def reset(self) -> None:
        super().reset()
        self.on_next_tick: Worker | None = None

    def after_failure(self, next_holder: Worker) -> set[str]:
        # The other machines skipped this tick, because the lock was held.
        self.on_next_tick = next_holder
        return set()

    def arguments(self, worker: Worker) -> dict[str, Any]:
        tick = 10 if worker is self.on_next_tick else 1

        def work(db: cursor.SteppedCursor) -> None:
            db.execute("UPDATE orders SET state = state + %s", [worker.work(tick)])

        return {"job": "report", "tick": tick, "work": work}

    def harms(self, workers: list[Worker]) -> set[str]:
        next_runs, runs = divmod(self.value("SELECT state FROM orders"), 10)
        harms = harms_in_count(runs, workers, DONE_TWICE)
        if self.on_next_tick and next_runs != 1:
            harms.add("the next tick did not run once")
        return harms

    def obstruct(self, worker: Worker) -> None:
        self.write("INSERT INTO ticks VALUES ('report', 1)")

    def clear_obstruction(self) -> None:
        self.database.query("DELETE FROM ticks")


class Lead(SqlJob):
    """Each worker leads for one term. Each decision appends the leader's digit to a number."""

    is_shared = True

    def arguments(self, worker: Worker) -> dict[str, Any]:
        def write_decision(db: cursor.SteppedCursor) -> None:
            db.execute("UPDATE orders SET state = 10 * state + %s", [digit(worker)])

        def decisions() -> Iterator[object]:
            for _ in range(DECISIONS):
                yield worker.work(write_decision)

        return {"decisions": decisions()}

    def harms(self, workers: list[Worker]) -> set[str]:
        written = str(self.value("SELECT state FROM orders"))
        terms = [leader for leader, _ in groupby(written)]
        harms = set() if len(terms) == len(set(terms)) else {SPLIT_BRAIN}
        for worker in workers:
            if worker.ending is Ending.DONE and written.count(str(digit(worker))) != DECISIONS:
                harms.add(LOST_UPDATE)
        return harms


def digit(leader: Worker) -> int:
    return len(str(leader.amount))


def any_returned(workers: list[Worker]) -> bool:
    return any(worker.ending is Ending.DONE for worker in workers)


def harms_in_count(count: int, workers: list[Worker], too_many: str) -> set[str]:
    """Judges a job that all workers share, and that has to take effect once."""
    if count > 1:
        return {too_many}
    return {NEVER_DONE} if count == 0 and any_returned(workers) else set()
