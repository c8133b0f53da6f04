"""What the faults need to know about a job, and the harms that a run can show."""

from abc import ABC, abstractmethod

from printed import Program
from worker import Ending, Worker

LOST_UPDATE = "lost update"
DONE_TWICE = "done twice"
NEVER_DONE = "never done"
HALF_DONE = "half done"
HALF_DONE_FOR_A_WHILE = "half done until the next holder"
DUPLICATE = "duplicate"
CAME_BACK = "deleted row came back"
STRAY_CHARGE = "cancelled order charged"
SPLIT_BRAIN = "deposed leader wrote"


class Job(ABC):
    """One program and its data. Creating it creates the tables."""

    # Whether the next holder takes the first one's place, so that no job is submitted again.
    is_shared = False

    def __init__(self, program: Program) -> None:
        self.program = program

    @abstractmethod
    def reset(self) -> None: ...

    @abstractmethod
    def run(self, worker: Worker) -> None: ...

    @abstractmethod
    def harms(self, workers: list[Worker]) -> set[str]:
        """Compares the data with what the workers were told, after all have ended."""

    @abstractmethod
    def edit(self) -> None:
        """Sets the column `note` without the lock, and raises the version if there is one."""

    @abstractmethod
    def is_edited(self) -> bool: ...

    @abstractmethod
    def delete(self) -> None: ...

    @abstractmethod
    def exists(self) -> bool: ...

    @abstractmethod
    def has_waiter(self) -> bool: ...

    def obstruct(self, worker: Worker) -> None:
        """Makes the store refuse the worker's next write."""
        self.edit()

    def clear_obstruction(self) -> None:
        """Undoes `obstruct` if the next attempt would otherwise find the job done."""
        return

    def cancel_wait(self, worker: Worker) -> None:
        raise NotImplementedError

    def cancel(self) -> None:
        raise NotImplementedError

    def after_failure(self, next_holder: Worker) -> set[str]:
        """Runs between a holder's failure and the next holder. Returns the harms seen then."""
        return set()


def times_added(total: int, worker: Worker) -> int:
    return total // worker.amount % 10


def harms_in_sum(total: int, workers: list[Worker]) -> set[str]:
    """A job that returned has to count once. One that did not may count once, or not at all."""
    harms = set()
    for worker in workers:
        if times_added(total, worker) > 1:
            harms.add(DONE_TWICE)
        if times_added(total, worker) == 0 and worker.ending is Ending.DONE:
            harms.add(LOST_UPDATE)
    return harms
