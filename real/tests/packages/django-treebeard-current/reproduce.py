"""Two calls of add_child on different nodes of one nested-set tree deadlock.

Each locks its own parent row, and then updates the rows of the whole tree.

pip install django-treebeard django psycopg2-binary dj-database-url
DATABASE_URL=postgresql://... python reproduce.py    # an empty database
"""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from threading import Barrier

import dj_database_url
import django
from django.conf import settings
from django.db import OperationalError, connection, models

settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["treebeard"],
)
django.setup()

from treebeard.ns_tree import NS_Node


class Category(NS_Node):
    name = models.TextField()

    class Meta:
        app_label = "shop"


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
with connection.schema_editor() as editor:
    editor.create_model(Category)
deadlocks = 0
for _ in range(10):
    root = Category.objects.add_root({"name": "root"})
    parents = [Category.objects.add_child(root, {"name": "node"}) for _ in range(2)]
    try:
        together(*(partial(Category.objects.add_child, parent, {"name": "node"}) for parent in parents))
    except OperationalError as error:
        deadlocks += "deadlock detected" in str(error)
print(f"one add_child failed with a deadlock in {deadlocks} of 10 rounds")
