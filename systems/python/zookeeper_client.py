"""The Lock of kazoo. Arguments: the servers' hosts, and the session's time-out in milliseconds."""

import json
import sys
from typing import Any

from kazoo.client import KazooClient, KazooState  # type: ignore[import-untyped]
from kazoo.exceptions import KazooException, LockTimeout  # type: ignore[import-untyped]
from kazoo.retry import KazooRetry  # type: ignore[import-untyped]

held: dict[str, Any] = {}


def say(message: dict[str, Any]) -> None:
    # One write, because the listener runs on another thread.
    sys.stdout.write(json.dumps(message) + "\n")
    sys.stdout.flush()


def on_state(state: str) -> None:
    """Gives up the locks as soon as the connection is in doubt, as ZooKeeper's recipes advise."""
    if state != KazooState.CONNECTED:
        for name in list(held):
            say({"lost": name})


def acquire(name: str, wait_ms: int) -> dict[str, Any]:
    lock = client.Lock(f"/locks/{name}")
    try:
        if not lock.acquire(timeout=wait_ms / 1000):
            return {"ok": False}
    except LockTimeout:
        return {"ok": False}
    held[name] = lock
    return {"ok": True, "token": int(lock.node[-10:])}


retry = KazooRetry(max_tries=-1, max_delay=1)
client = KazooClient(
    sys.argv[1], timeout=int(sys.argv[2]) / 1000, connection_retry=retry, command_retry=retry
)
client.add_listener(on_state)
client.start_async()

for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["op"] == "acquire":
            answer = acquire(request["lock"], request["wait_ms"])
        else:
            answer = {"ok": client.retry(held.pop(request["lock"]).release)}
    except KazooException as error:
        answer = {"error": repr(error)}
    say({"id": request["id"], **answer})
