"""An RQ job. Run as a script, this file adds it to the queue."""

import time

from redis import Redis
from rq import Queue


def charge(order: int) -> None:
    print(f"start order {order}")
    time.sleep(2)
    print(f"charged order {order}")


if __name__ == "__main__":
    Queue(connection=Redis()).enqueue("app.charge", 1)
