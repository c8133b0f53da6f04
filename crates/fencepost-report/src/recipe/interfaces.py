"""The types that the code of a fix names.

Replace them with those of your driver and lock.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol


class Cursor(Protocol):
    """A DB-API cursor.

    Its connection has no open transaction; autocommit may be on or off.
    """

    @property
    def rowcount(self) -> int: ...

    def execute(
        self, sql: str, values: Sequence[object] = ..., /
    ) -> object: ...

    def fetchone(self) -> tuple[Any, ...] | None: ...


class Payments(Protocol):
    """An outside service.

    It carries out only one of the calls that have the same key.
    """

    def charge(
        self, order_id: int, idempotency_key: str | None = None
    ) -> None: ...


class IntegrityError(Exception):
    """Stands for the driver's exception for a duplicate key."""


class OperationalError(Exception):
    """Stands for the driver's exception of this name.

    A broken connection, a deadlock or a time-out raises it.
    """


# Entering waits for the lock, and leaving releases it. That may raise if the
# lease has run out.
Lock = AbstractContextManager[object]
# Entering also returns the fencing token of this grant, which is above 0.
FencedLock = AbstractContextManager[int]
# Opens a connection. Leaving the block closes it, so the server rolls back
# and frees its locks.
Connect = Callable[[], AbstractContextManager[Cursor]]
# Computes the value to write from the value that was read. It may run more
# than once.
Work = Callable[[Any], Any]
# Does a job's writes in the transaction of the cursor, and does not commit.
Writes = Callable[[Cursor], None]
# A leader's decisions, each of which is made only when it is asked for.
Decisions = Iterable[Writes]
# boto3 creates its classes at run time.
Table = Any
S3 = Any
# The primary key of a DynamoDB item, such as `{"id": 42}`.
Key = dict[str, Any]
