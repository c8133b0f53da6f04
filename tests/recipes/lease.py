"""A lock whose lease runs out when the test says so."""

from threading import Condition


class Lease:
    def __init__(self) -> None:
        self.changed = Condition()
        self.holder: object = None
        self.token = 0

    def acquire(self, client: object) -> int:
        """Waits for the lock, and returns the fencing token."""
        with self.changed:
            is_free = self.changed.wait_for(lambda: self.holder is None, 60)
            assert is_free, "the lock was never released"
            self.holder = client
            self.token += 1
            return self.token

    def release(self, client: object) -> None:
        """Does nothing if the client has lost the lock. The test calls it to end a lease."""
        with self.changed:
            if self.holder is client:
                self.holder = None
                self.changed.notify_all()
