"""Of two PATCH requests for different fields of one object, one is lost, and both get 200.

The object is read without a lock, merged, and written whole.

python reproduce.py http://127.0.0.1:8888/v1/buckets/shop    # an open bucket on PostgreSQL
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from urllib.request import Request, urlopen


def patch(field: str, value: int) -> None:
    body = json.dumps({"data": {field: value}}).encode()
    urlopen(Request(sys.argv[1], body, {"Content-Type": "application/json"}, method="PATCH")).close()


pool = ThreadPoolExecutor(2)
lost = 0
for number in range(100):
    list(pool.map(patch, ["a", "b"], [number] * 2))
    data = json.load(urlopen(sys.argv[1]))["data"]
    lost += data.get("a") != data.get("b")
print(f"one change was lost in {lost} of 100 rounds")
