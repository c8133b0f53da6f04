"""If the same new category is sent several times at once, a request can get 500 instead of 400.

The title is checked first and inserted afterwards, and the error of the unique constraint is not translated.

python reproduce.py http://127.0.0.1:8080 USER:PASSWORD    # a running Miniflux
"""

import base64
import sys
from concurrent.futures import ThreadPoolExecutor
from urllib.error import HTTPError
from urllib.request import Request, urlopen


def create(title: str) -> int:
    login = {"Authorization": "Basic " + base64.b64encode(sys.argv[2].encode()).decode()}
    try:
        return int(
            urlopen(Request(f"{sys.argv[1]}/v1/categories", f'{{"title": "{title}"}}'.encode(), login)).status
        )
    except HTTPError as error:
        return error.code


pool = ThreadPoolExecutor(4)
failed = sum(500 in list(pool.map(create, [f"News {number}"] * 4)) for number in range(100))
print(f"a request got 500 in {failed} of 100 rounds")
