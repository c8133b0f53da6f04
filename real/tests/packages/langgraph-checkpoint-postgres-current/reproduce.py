"""Of two calls of PostgresSaver.setup() at the same time, one fails: its migrations run without a lock.

pip install langgraph-checkpoint-postgres 'psycopg[binary]'
DATABASE_URL=postgresql://... python reproduce.py    # an empty database
"""

import os
from concurrent.futures import ThreadPoolExecutor

from langgraph.checkpoint.postgres import PostgresSaver
from psycopg.errors import UniqueViolation

URL = os.environ["DATABASE_URL"]
failed = 0
with (
    PostgresSaver.from_conn_string(URL) as a,
    PostgresSaver.from_conn_string(URL) as b,
    ThreadPoolExecutor(2) as pool,
):
    for number in range(10):
        for saver in (a, b):
            saver.conn.execute(f"CREATE SCHEMA IF NOT EXISTS round_{number}")
            saver.conn.execute(f"SET search_path = round_{number}")
        errors = [call.exception() for call in [pool.submit(a.setup), pool.submit(b.setup)]]
        failed += any(isinstance(error, UniqueViolation) for error in errors)
print(f"one setup() raised UniqueViolation in {failed} of 10 rounds")
