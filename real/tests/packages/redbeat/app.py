"""A Celery schedule that prints a line whenever beat sends its task."""

import time

from celery import Celery
from celery.schedules import crontab
from celery.signals import before_task_publish

app = Celery("app", broker="redis://127.0.0.1:6379/0")
app.conf.beat_schedule = {"report": {"task": "app.report", "schedule": crontab()}}


@before_task_publish.connect
def log(**_: object) -> None:
    print(f"fired minute {round(time.time()) // 60}", flush=True)
