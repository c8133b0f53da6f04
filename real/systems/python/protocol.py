"""Answers fencepost's lines of JSON for the Python clients. Times are in seconds."""

import json
import math
import os
import sys
import threading
import time
import traceback
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

Message = dict[str, Any]


class Grant(NamedTuple):
    """A lock that an owner holds. Its calls succeed unless they return False or raise an exception."""

    release: Callable[[], object]
    extend: Callable[[float], object] | None = None
    # A second acquire by the holder, with its wait.
    enter: Callable[[float], object] | None = None
    token: int | None = None
    # The end of the lease by `time.monotonic`.
    until: float | None = None
    # Tells whether the owner holds the lock, also after the release.
    status: Callable[[], object] | None = None


# Takes the name, the lease and the wait, which is infinite to block. Returns None if the wait is over.
Acquire = Callable[[str, float, float], Grant | None]

_grants: dict[tuple[int | None, str], Grant] = {}
_latest: dict[tuple[int | None, str], Grant] = {}
# Guards the output and `_grants`, so that a loss is reported only between its grant and its release.
_guard = threading.RLock()


def _say(**fields: object) -> None:
    with _guard:
        print(json.dumps({key: value for key, value in fields.items() if value is not None}), flush=True)


def report_all_lost() -> None:
    """Tells every holder that its lock is lost. Any thread may call it."""
    with _guard:
        for owner, name in _grants:
            _say(lost=name, owner=owner)


def _lease(grant: Grant) -> Message:
    return {} if grant.until is None else {"valid_ms": (grant.until - time.monotonic()) * 1000}


def _answer(acquire: Acquire, request: Message) -> None:
    op, number, key = request["op"], request["id"], (request.get("owner"), request["lock"])
    ttl, wait = request.get("ttl_ms", 0) / 1000, request.get("wait_ms", math.inf) / 1000
    if op == "acquire":
        if grant := acquire(request["lock"], ttl, wait):
            with _guard:
                _grants[key] = _latest[key] = grant
                _say(id=number, ok=True, token=grant.token, **_lease(grant))
        else:
            _say(id=number, ok=False)
    elif op == "extend" and (extend := _grants[key].extend):
        _say(id=number, ok=extend(ttl) is not False, **_lease(_grants[key]))
    elif op == "enter" and (enter := _grants[key].enter):
        _say(id=number, ok=enter(wait) is not False)
    elif op == "status":
        status = _latest[key].status if key in _latest else None
        _say(id=number, ok=bool(status and status()))
    elif op == "release":
        with _guard:
            grant = _grants.pop(key)
        _say(id=number, ok=grant.release() is not False)
    else:
        raise NotImplementedError(op)


def serve(acquire: Acquire, *refusals: type[Exception]) -> None:
    """Serves each owner on its own thread. `refusals` are the library's "not acquired" and "not held"."""

    def handle(request: Message) -> None:
        try:
            _answer(acquire, request)
        except refusals:
            _say(id=request["id"], ok=False)
        except AssertionError, AttributeError, LookupError, NameError, TypeError:
            # No library documents these, so no program catches them.
            traceback.print_exc()
            os._exit(1)
        except Exception as error:
            _say(id=request["id"], error=repr(error))

    owners: dict[int, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(1))
    for request in map(json.loads, sys.stdin):
        if "owner" in request:
            owners[request["owner"]].submit(handle, request)
        else:
            handle(request)
