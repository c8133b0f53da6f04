"""Shows that a refused acquire makes Pottery forget its lock. The argument is the Unix socket of Redis."""

import sys
from functools import partial

from native import compare
from pottery import Redlock, ReleaseUnlockedLock
from redis import Redis


def stays_locked(way_round: bool) -> bool:
    new_lock = partial(Redlock, key=f"orders-{way_round}", masters={Redis(unix_socket_path=sys.argv[1])})
    holder = new_lock()
    assert holder.acquire()
    assert not (new_lock() if way_round else holder).acquire(blocking=False)
    try:
        holder.release()
    except ReleaseUnlockedLock as error:
        print(f"the holder's release raised {type(error).__name__}")
    return not new_lock().acquire(timeout=1)


compare("the lock stays taken after its release", stays_locked)
