"""The first read of a setting overwrites a value that is set at the same time.

A read that finds no value stores the default with `backend.set`, which replaces a value that exists by then.

pip install django-constance django psycopg2-binary dj-database-url
DATABASE_URL=postgresql://... python reproduce.py    # an empty database
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import dj_database_url
import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["constance"],
    CONSTANCE_BACKEND="constance.backends.database.DatabaseBackend",
    CONSTANCE_CONFIG={"BANNER": ("default", "")},
)
django.setup()

from constance import config
from constance.models import Constance


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
call_command("migrate", verbosity=0)
lost = 0
for _ in range(100):
    Constance.objects.all().delete()
    together(lambda: config.BANNER, lambda: setattr(config, "BANNER", "changed"))
    lost += config.BANNER != "changed"
print(f"the new value was lost in {lost} of 100 rounds")
