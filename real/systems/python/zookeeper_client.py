"""The Lock of kazoo. Arguments: the servers' hosts, and the session's time-out in milliseconds."""

import sys
from math import inf

from kazoo.client import KazooClient, KazooState  # type: ignore[import-untyped]
from kazoo.exceptions import LockTimeout  # type: ignore[import-untyped]
from kazoo.retry import KazooRetry  # type: ignore[import-untyped]
from protocol import Grant, report_all_lost, serve


def on_state(state: str) -> None:
    """Gives up the locks as soon as the connection is in doubt, as ZooKeeper's recipes advise."""
    if state != KazooState.CONNECTED:
        report_all_lost()


def acquire(name: str, _ttl: float, wait: float) -> Grant | None:
    lock = client.Lock(f"/locks/{name}")
    if not lock.acquire(blocking=wait > 0, timeout=None if wait in (0, inf) else wait):
        return None
    return Grant(lock.release, token=int(lock.node[-10:]))


retry = KazooRetry(max_tries=-1, max_delay=1)
client = KazooClient(
    sys.argv[1], timeout=int(sys.argv[2]) / 1000, connection_retry=retry, command_retry=retry
)
client.add_listener(on_state)
client.start_async().wait()

serve(acquire, LockTimeout)
