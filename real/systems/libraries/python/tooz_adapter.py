"""The Redis lock of tooz, which the coordinator's heartbeat renews. The argument is the URL of Redis."""

import sys
import threading
import uuid
from functools import cache
from math import ceil

from protocol import Grant, serve
from tooz.coordination import CoordinationDriver, get_coordinator

connecting = threading.Lock()


@cache
def connect(ttl: float) -> CoordinationDriver:
    """Starts the coordinator at its first use, because that fails while Redis is down."""
    coordinator = get_coordinator(f"{sys.argv[1]}?lock_timeout={ceil(ttl)}", uuid.uuid4().hex.encode())
    coordinator.start(start_heart=True)
    return coordinator


def acquire(name: str, ttl: float, wait: float) -> Grant | None:
    with connecting:
        lock = connect(ttl).get_lock(name.encode())

    def enter(wait: float) -> bool:
        # tooz documents `blocking` as a number of seconds too, but annotates it as a bool.
        return lock.acquire(blocking=wait)  # type: ignore[arg-type]

    return Grant(lock.release, enter=enter, status=lock.is_still_owner) if enter(wait) else None


serve(acquire)
