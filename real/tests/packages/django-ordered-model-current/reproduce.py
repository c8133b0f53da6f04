"""Two items that are created at the same time get the same position.

`save` reads the highest position and inserts the next one, without a lock or a unique constraint.

pip install django-ordered-model django psycopg2-binary dj-database-url
DATABASE_URL=postgresql://... python reproduce.py    # an empty database
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import dj_database_url
import django
from django.conf import settings
from django.db import connection

settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["ordered_model"],
)
django.setup()

from ordered_model.models import OrderedModel


class Item(OrderedModel):
    class Meta(OrderedModel.Meta):
        app_label = "shop"


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
with connection.schema_editor() as editor:
    editor.create_model(Item)
for _ in range(100):
    together(Item.objects.create, Item.objects.create)
print(f"200 items have {len(set(Item.objects.values_list('order')))} different positions")
