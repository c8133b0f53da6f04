"""Rates a group in the name of a user: `app.py USER SCORE`."""

import sys

import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": "localhost",
            "NAME": "app",
            "USER": "app",
        }
    },
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "star_ratings"],
)
django.setup()

from django.contrib.auth.models import Group, User
from star_ratings.models import Rating

if sys.argv[1] == "setup":
    call_command("migrate")
    Group.objects.create(name="chess club")
    for name in ("ann", "bob"):
        User.objects.create(username=name)
else:
    Rating.objects.rate(Group.objects.get(), int(sys.argv[2]), User.objects.get(username=sys.argv[1]))
