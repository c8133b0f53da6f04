"""If two users rate at the same time, the count and the average can miss one of the ratings.

`Rating.calculate` reads the totals and saves them without locking the row.

pip install django-star-ratings django psycopg2-binary dj-database-url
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
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "star_ratings"],
)
django.setup()

from django.contrib.auth.models import Group, User
from star_ratings.models import Rating


def together(*calls: Callable[[], object]) -> list[object]:
    barrier = Barrier(len(calls))

    def run(call: Callable[[], object]) -> object:
        barrier.wait()
        return call()

    return list(pool.map(run, calls))


pool = ThreadPoolExecutor(2)
call_command("migrate", verbosity=0)
ann, bob = (User.objects.create(username=name) for name in ("ann", "bob"))
group = Group.objects.create(name="rated")
wrong = 0
for _ in range(200):
    Rating.objects.all().delete()
    together(lambda: Rating.objects.rate(group, 5, ann), lambda: Rating.objects.rate(group, 1, bob))
    rating = Rating.objects.get()
    wrong += rating.count != rating.user_ratings.count()
print(f"the count missed a rating in {wrong} of 200 rounds")
