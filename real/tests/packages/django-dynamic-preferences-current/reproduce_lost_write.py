"""The first write of a preference is dropped if it is first read at the same time.

`create_db_pref` stores the value only if its own `get_or_create` has created the row.

pip install django-dynamic-preferences django psycopg2-binary dj-database-url
DATABASE_URL=postgresql://... python reproduce_lost_write.py    # an empty database
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import dj_database_url
import django
from django.conf import settings
from django.core.cache import cache
from django.core.management import call_command

settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "dynamic_preferences"],
)
django.setup()

from dynamic_preferences.models import GlobalPreferenceModel
from dynamic_preferences.preferences import Section
from dynamic_preferences.registries import global_preferences_registry
from dynamic_preferences.types import StringPreference


@global_preferences_registry.register
class Title(StringPreference):
    section = Section("general")
    name = "title"
    default = "default"


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
call_command("migrate", verbosity=0)
preferences = global_preferences_registry.manager()
lost = 0
for _ in range(100):
    GlobalPreferenceModel.objects.all().delete()
    cache.clear()
    together(
        lambda: preferences["general__title"], lambda: preferences.__setitem__("general__title", "changed")
    )
    lost += GlobalPreferenceModel.objects.get().value != "changed"
print(f"the new value was lost in {lost} of 100 rounds")
