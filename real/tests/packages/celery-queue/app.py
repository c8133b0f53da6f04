"""A Celery task on Redis. With ACKS_LATE set, it is acknowledged after it has run."""

import os
import time

from celery import Celery

app = Celery("app", broker="redis://localhost:6379/0")
if os.environ.get("ACKS_LATE"):
    app.conf.task_acks_late = True


@app.task(name="charge")
def charge(order: int) -> None:
    print(f"start order {order}")
    time.sleep(2)
    print(f"charged order {order}")


if __name__ == "__main__":
    charge.delay(1)
