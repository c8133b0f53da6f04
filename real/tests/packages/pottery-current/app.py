"""Appends a name to a shared waiting list."""

import sys

from pottery import RedisDeque
from redis import Redis

waiting = RedisDeque(redis=Redis(), key="waiting")
waiting.append("first" if sys.argv[1] == "setup" else sys.argv[1])
