"""A real cursor, each of whose statements is a step of a worker."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from database import Database, Session
from worker import CONNECT, Step, Worker


class SteppedCursor:
    def __init__(self, worker: Worker, session: Session) -> None:
        self.worker = worker
        self.real = session.connection.cursor()
        worker.session = session

    def execute(self, sql: str, values: Sequence[object] | None = None) -> None:
        is_write = sql.startswith(("UPDATE", "INSERT", "COMMIT"))
        step = self.worker.begin(Step(sql, is_write))
        if step.fails:
            self.real.execute("SELECT * FROM no_such_table")
        self.real.execute(sql, values)
        if step.loses_reply:
            # The statement has taken effect. The job gets the driver's own error instead.
            self.worker.end_session()
            self.real.execute("SELECT 1")

    def fetchone(self) -> Any:
        return self.real.fetchone()

    @property
    def rowcount(self) -> int:
        return int(self.real.rowcount)


@contextmanager
def connect(worker: Worker, database: Database) -> Iterator[SteppedCursor]:
    """Opens a connection for a job that takes its lock in the database."""
    worker.begin(Step(CONNECT))
    session = Session(database)
    worker.thinks_it_holds = True
    try:
        yield SteppedCursor(worker, session)
    finally:
        worker.session = None
        session.close()
