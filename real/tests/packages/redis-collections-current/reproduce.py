"""Two clients that pop from the middle of a List get the same element, and another one is removed unseen.

`_pop_middle` executes its pipeline after the read, which ends the WATCH before the element is removed.

pip install redis-collections
REDIS_URL=redis://... python reproduce.py
"""

import os
from concurrent.futures import ThreadPoolExecutor

from redis import Redis
from redis_collections import List

numbers = List(range(201), redis=Redis.from_url(os.environ["REDIS_URL"]))
with ThreadPoolExecutor(2) as pool:
    popped = list(pool.map(numbers.pop, [1] * 200))
different = len(set(popped))
print(f"200 calls of pop(1) removed {201 - len(numbers)} elements and returned {different} different ones")
numbers.clear()
