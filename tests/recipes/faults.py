"""The faults. Each strikes the first worker at one step, in a run of its own."""

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass

from job import CAME_BACK, LOST_UPDATE, Job
from lease import Lease
from redis import Redis
from servers import wait_until
from worker import ACQUIRE, CONNECT, RELEASE, WORK, Ending, Step, Worker

ATTEMPTS = 5
OTHER_CLIENT = ThreadPoolExecutor(max_workers=1)


class Run:
    """Two workers on fresh data. A fault strikes before step `point` of the first."""

    def __init__(self, job: Job, point: int, redis: Redis) -> None:
        job.reset()
        self.job = job
        self.point = point
        self.lease = Lease(redis)
        self.first = Worker(self.lease, amount=1)
        self.second = Worker(self.lease, amount=10)
        # It gets the first worker's job if that has failed.
        self.repeater = Worker(self.lease, amount=1)
        self.other: Future[None] | None = None
        self.found: set[str] = set()

    def run_first(self, *endings: Ending) -> None:
        """Runs the first worker, which has to end in one of these ways."""
        self.job.run(self.first)
        if self.other:
            self.other.result()
        self.expect(self.first, *endings)

    def run_second(self, *endings: Ending) -> None:
        self.job.run(self.second)
        self.expect(self.second, *(endings or [Ending.DONE]))

    def expect(self, worker: Worker, *endings: Ending) -> None:
        if worker.ending and worker.ending not in endings:
            self.found.add(f"worker {worker.amount} {worker.ending.value}")

    def strike(self, action: Callable[[Step], object], later: int = 0) -> None:
        earlier_hook = self.first.before_step

        def hook(step: Step) -> None:
            earlier_hook(step)
            if len(self.first.steps) - 1 == self.point + later:
                action(step)

        self.first.before_step = hook

    def meanwhile(self, action: Callable[[], None]) -> None:
        """Holds the first worker until the action has ended, or waits for one of its locks."""
        other = self.other = OTHER_CLIENT.submit(action)
        wait_until(lambda: other.done() or self.job.has_waiter(), "the other client")

    def take_over(self, _: Step) -> None:
        self.first.lose_lock()
        self.meanwhile(self.run_second)

    def hand_over(self) -> None:
        """Lets the next holder do its job after the first one has ended."""
        if self.first.ending is not Ending.DONE:
            self.found |= self.job.after_failure(self.second)
        self.run_second()
        if not self.job.is_shared:
            self.submit_again()

    def submit_again(self) -> None:
        """Repeats the first worker's job unless it has returned, as a queue does."""
        if self.first.ending is not Ending.DONE:
            self.job.run(self.repeater)
            self.expect(self.repeater, Ending.DONE)

    def cancel(self) -> None:
        """The second worker takes the lock, and cancels the order if that is pending."""
        with self.second:
            self.job.cancel()

    def harms(self) -> set[str]:
        workers = [it for it in (self.first, self.second, self.repeater) if it.steps]
        mistakes = {mistake for worker in workers for mistake in worker.mistakes}
        return self.found | mistakes | self.job.harms(workers)


def no_fault(run: Run) -> None:
    run.run_first(Ending.DONE)
    run.run_second()


def pause(run: Run) -> None:
    run.strike(run.take_over)
    run.run_first(Ending.DONE, Ending.FAILED, Ending.LATE_RELEASE)
    # Apart from the release, only a connection that breaks after COMMIT is a reason to fail.
    if not (run.first.steps[0].name == CONNECT and has_sent_commit(run.first)):
        run.expect(run.first, Ending.DONE, Ending.LATE_RELEASE)
    run.submit_again()


def pause_and_cancel(run: Run) -> None:
    def take_over(_: Step) -> None:
        run.first.lose_lock()
        run.meanwhile(run.cancel)

    run.strike(take_over)
    run.run_first(Ending.DONE, Ending.LATE_RELEASE)
    run.submit_again()


def kill_and_cancel(run: Run) -> None:
    run.strike(lambda _: run.first.kill())
    run.run_first(Ending.KILLED)
    run.cancel()
    run.submit_again()


def depose(run: Run) -> None:
    """A new leader is elected during a pause. If it has to step down, it is elected again."""

    def elect(_: Step) -> None:
        run.first.lose_lock()
        run.meanwhile(lambda: run.run_second(Ending.DONE, Ending.GAVE_UP))

    run.strike(elect)
    run.run_first(Ending.DONE, Ending.FAILED, Ending.LATE_RELEASE)
    if run.second.ending is not Ending.DONE:
        run.run_second()


def has_sent_commit(worker: Worker) -> bool:
    return any(step.name == "COMMIT" for step in worker.steps)


def pause_with_same_token(run: Run) -> None:
    def repeat_token(_: Step) -> None:
        run.lease.token = 0

    run.strike(repeat_token)
    pause(run)


def old_tokens(run: Run) -> None:
    """No attempt of the first worker gets a token above the one that is stored."""
    run.lease.token = ATTEMPTS - 1
    run.run_second()
    run.lease.token = 0
    run.run_first(Ending.GAVE_UP)


def short_pause(run: Run) -> None:
    """The holder keeps its lock, so the second worker has to wait and then read fresh data."""
    run.strike(lambda _: run.meanwhile(run.run_second))
    run.run_first(Ending.DONE)


def wait_times_out(run: Run) -> None:
    """The server ends each wait of the second worker, which must not go on without the lock."""

    def cancel_waits(_: Step) -> None:
        second = OTHER_CLIENT.submit(run.run_second, Ending.GAVE_UP)
        cancelled: set[int] = set()

        def has_ended() -> bool:
            # The server can still list a wait that has been cancelled.
            step = len(run.second.steps)
            is_new = step not in cancelled and run.job.has_waiter()
            if is_new and step == len(run.second.steps):
                cancelled.add(step)
                run.job.cancel_wait(run.second)
            return second.done()

        wait_until(has_ended, "the second worker")
        second.result()

    run.strike(cancel_waits)
    run.run_first(Ending.DONE)


def kill(run: Run) -> None:
    run.strike(lambda _: run.first.kill())
    run.run_first(Ending.KILLED)
    run.hand_over()


def lose_reply(step: Step) -> None:
    step.loses_reply = True


def lost_reply(run: Run) -> None:
    run.strike(lose_reply)
    run.run_first(Ending.DONE, Ending.FAILED)
    run.hand_over()


def lost_reply_and_pause(run: Run) -> None:
    """The next holder writes before the SDK sends the write again."""
    run.strike(lose_reply)
    run.strike(run.take_over, later=1)
    run.run_first(Ending.LATE_RELEASE)
    run.submit_again()
    write, repeat = run.first.steps[run.point : run.point + 2]
    assert write.name == repeat.name, "the SDK did not retry"


def error(run: Run) -> None:
    """A statement, a call or the work fails without any effect. The connection survives."""

    def fail(step: Step) -> None:
        step.fails = True

    run.strike(fail)
    run.run_first(Ending.FAILED)
    run.hand_over()


def unrelated_writer(run: Run) -> None:
    run.strike(lambda _: run.meanwhile(run.job.edit))
    run.run_first(Ending.DONE)
    if not run.job.is_edited():
        run.found.add(LOST_UPDATE)


def missing_row(run: Run) -> None:
    run.job.delete()
    run.run_first(Ending.MISSING)
    if run.job.exists():
        run.found.add(CAME_BACK)


def deleted_row(run: Run) -> None:
    run.strike(lambda _: run.meanwhile(run.job.delete))
    run.run_first(Ending.DONE, Ending.MISSING)
    if run.job.exists():
        run.found.add(CAME_BACK)


def always_refused(run: Run) -> None:
    """The first write under each grant of the lock is refused."""
    attempts = 0
    is_obstructed = False

    def hook(step: Step) -> None:
        nonlocal attempts, is_obstructed
        if step.name in (ACQUIRE, CONNECT):
            attempts += 1
            is_obstructed = False
            run.job.clear_obstruction()
            if attempts > ATTEMPTS:
                run.first.kill()
        elif step.is_write and not is_obstructed:
            is_obstructed = True
            run.job.obstruct(run.first)

    run.first.before_step = hook
    run.run_first(Ending.GAVE_UP)
    if attempts != ATTEMPTS:
        run.found.add(f"took the lock {attempts} times")


@dataclass(frozen=True)
class Fault:
    name: str
    inject: Callable[[Run], None]
    # Selects the steps at which it strikes; `None` if it needs only one run.
    strikes_at: Callable[[Step], bool] | None = None


def anywhere(step: Step) -> bool:
    return True


def can_fail(step: Step) -> bool:
    return step.name not in (ACQUIRE, RELEASE, CONNECT, "ROLLBACK")


NONE = Fault("no fault", no_fault)
PAUSE = Fault("pause", pause, anywhere)
PAUSE_AND_CANCEL = Fault("pause, cancel", pause_and_cancel, anywhere)
KILL_AND_CANCEL = Fault("kill, cancel", kill_and_cancel, anywhere)
DEPOSED = Fault("deposed", depose, anywhere)
SAME_TOKEN = Fault("pause, same token", pause_with_same_token, anywhere)
OLD_TOKENS = Fault("old tokens", old_tokens)
SHORT_PAUSE = Fault("short pause", short_pause, anywhere)
TIME_OUT = Fault("wait times out", wait_times_out, lambda step: step.name == WORK)
KILL = Fault("kill", kill, anywhere)
LOST_REPLY = Fault("lost reply", lost_reply, lambda step: step.is_write)
LOST_AND_PAUSE = Fault("lost reply, pause", lost_reply_and_pause, lambda step: step.is_write)
ERROR = Fault("error", error, can_fail)
UNRELATED = Fault("unrelated writer", unrelated_writer, anywhere)
MISSING = Fault("missing row", missing_row)
DELETED = Fault("deleted row", deleted_row, anywhere)
REFUSED = Fault("always refused", always_refused)
