"""Runs a job as a sequence of steps, so that a fault can strike between any two of them."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from enum import Enum
from typing import Any, TypeVar

import psycopg2
import pymysql
from botocore.exceptions import ClientError
from database import Session
from lease import Lease
from redis.exceptions import LockNotOwnedError

T = TypeVar("T")

ACQUIRE = "take the lock"
RELEASE = "release the lock"
CONNECT = "connect"
WORK = "work"

OPEN_TRANSACTION = "releases the lock in an open transaction"


class Killed(BaseException):
    """Unwinds a killed worker. Every later step raises it too, so no clean-up takes effect."""


class InjectedError(Exception):
    pass


class Ending(Enum):
    DONE = "returned"
    MISSING = "reported a missing row"
    GAVE_UP = "gave up"
    FAILED = "raised an error"
    LATE_RELEASE = "got an error from its release"
    KILLED = "was killed"


@dataclass
class Step:
    """One statement, request or lock operation. A hook may set the last two fields."""

    name: str
    is_write: bool = False
    fails: bool = False
    loses_reply: bool = False


class Worker:
    def __init__(self, lease: Lease, amount: int) -> None:
        self.lease = lease
        self.lock = lease.new_lock()
        # Each worker adds another power of ten, so a sum shows whose writes it contains.
        self.amount = amount
        self.job_id = f"job-{amount}"
        self.steps: list[Step] = []
        self.before_step: Callable[[Step], None] = lambda step: None
        self.session: Session | None = None
        self.thinks_it_holds = False
        self.is_killed = False
        self.ending: Ending | None = None
        # The rules of a client that this worker has broken.
        self.mistakes: set[str] = set()

    def begin(self, step: Step) -> Step:
        if not self.is_killed:
            self.steps.append(step)
            self.before_step(step)
        if self.is_killed:
            raise Killed
        if not self.thinks_it_holds and step.name not in (ACQUIRE, CONNECT):
            self.mistakes.add("acts without the lock")
        return step

    def work(self, result: T) -> T:
        if self.begin(Step(WORK)).fails:
            raise InjectedError
        return result

    def lose_lock(self) -> None:
        """Ends the lease. For a lock in the database, ends the session instead."""
        if any(step.name == CONNECT for step in self.steps):
            self.end_session()
        self.lease.expire(self.lock)

    def kill(self) -> None:
        self.is_killed = True
        self.end_session()
        self.lease.expire(self.lock)

    def end_session(self) -> None:
        if self.session:
            self.session.end()

    def __enter__(self) -> int:
        self.begin(Step(ACQUIRE))
        self.lock.__enter__()
        self.thinks_it_holds = True
        return self.lease.next_token()

    def __exit__(self, *error: Any) -> None:
        self.begin(Step(RELEASE))
        if self.session and self.session.is_in_transaction():
            self.mistakes.add(OPEN_TRANSACTION)
        self.thinks_it_holds = False
        self.lock.__exit__(*error)

    @contextmanager
    def running(self) -> Iterator[None]:
        """Records how the job ends. An unexpected exception is a mistake of the job."""
        self.ending = None
        try:
            yield
            self.ending = Ending.DONE
        except Killed:
            self.ending = Ending.KILLED
        except Exception as error:
            self.ending = ending_of(error)
            if self.ending is None:
                self.mistakes.add(f"raises {error!r}")
        finally:
            if self.session:
                self.session.give_back()
                self.session = None


def ending_of(error: BaseException) -> Ending | None:
    if isinstance(error, LockNotOwnedError):
        # It replaces the job's own exception, which has to be an expected one too.
        is_expected = error.__context__ is None or ending_of(error.__context__)
        return Ending.LATE_RELEASE if is_expected else None
    if type(error) is LookupError:
        return Ending.MISSING
    if isinstance(error, ClientError) and error.response["Error"]["Code"] == "NoSuchKey":
        return Ending.MISSING
    if type(error) is RuntimeError:
        return Ending.GAVE_UP
    if isinstance(error, InjectedError | ConnectionError | psycopg2.Error | pymysql.Error):
        return Ending.FAILED
    return None
