"""A switch that is turned off can stay on until its cache entry expires.

A reader loads the old row, the writer commits and clears the cache, and the reader then caches the old row.

pip install django-waffle django psycopg2-binary dj-database-url redis
REDIS_URL=redis://... DATABASE_URL=postgresql://... python reproduce.py    # an empty database
"""

import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from threading import Barrier

import dj_database_url
import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "waffle"],
    CACHES={
        "default": {
            "BACKEND": "django.core.cache.backends.redis.RedisCache",
            "LOCATION": os.environ["REDIS_URL"],
        }
    },
)
django.setup()

from waffle import switch_is_active
from waffle.models import Switch


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
call_command("migrate", verbosity=0)
stale = 0
for number in range(300):
    switch = Switch.objects.create(name=f"switch-{number}", active=True)
    switch.active = False
    together(partial(switch_is_active, switch.name), switch.save)
    stale += switch_is_active(switch.name)
print(f"the switch was still on after it was turned off in {stale} of 300 rounds")
