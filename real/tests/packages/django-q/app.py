"""A cluster of Django Q. With an argument, it creates the tables and schedules one reminder."""

import sys
from datetime import datetime, timedelta

import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    SECRET_KEY="example",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
    INSTALLED_APPS=["django_q"],
    Q_CLUSTER={"workers": 1},
)
django.setup()

from django_q.tasks import schedule  # noqa: E402


def remind(user: int) -> None:
    print(f"reminded user {user}", flush=True)


if sys.argv[1:]:
    call_command("migrate")
    schedule("__main__.remind", 1, next_run=datetime.now() + timedelta(minutes=1))
else:
    call_command("qcluster")
