"""A Celery schedule that prints a line whenever beat sends its task."""

import time

from celery import Celery
from celery.signals import before_task_publish

app = Celery("app", broker="redis://localhost:6379/0")
app.conf.beat_schedule = {"report": {"task": "app.report", "schedule": 60.0}}


@before_task_publish.connect
def log(**_: object) -> None:
    print(f"fired minute {int(time.time()) // 60}")
