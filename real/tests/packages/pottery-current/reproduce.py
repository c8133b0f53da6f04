"""RedisDeque.append raises WatchError, and appends nothing, if another client appends at the same time.

pip install pottery
REDIS_URL=redis://... python reproduce.py
"""

import logging
import os
from concurrent.futures import ThreadPoolExecutor

from pottery import RedisDeque
from redis import Redis, WatchError

logging.disable()
numbers = RedisDeque(redis=Redis.from_url(os.environ["REDIS_URL"]))
with ThreadPoolExecutor(2) as pool:
    calls = [pool.submit(numbers.append, number) for number in range(200)]
failed = sum(isinstance(call.exception(), WatchError) for call in calls)
print(f"{failed} of 200 appends raised WatchError; the deque has {len(numbers)} elements")
