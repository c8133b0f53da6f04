"""redis-py's own lock on a real Redis. Its lease runs out when the test says so."""

from redis import Redis
from redis.lock import Lock

NAME = "orders"


class Lease:
    def __init__(self, redis: Redis) -> None:
        redis.delete(NAME)
        self.redis = redis
        # redis-py has no fencing tokens, so the test counts the grants.
        self.token = 0

    def new_lock(self) -> Lock:
        return Lock(self.redis, NAME, 600, sleep=0.001, blocking_timeout=60, thread_local=False)

    def next_token(self) -> int:
        self.token += 1
        return self.token

    def expire(self, lock: Lock) -> None:
        """Does nothing unless this lock is held."""
        if lock.owned():
            self.redis.pexpire(NAME, 0)
