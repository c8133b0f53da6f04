"""Reads a switch, turns it off, or checks that it reads as the database has it."""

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
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "waffle"],
    CACHES={
        "default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": "redis://localhost"}
    },
)
django.setup()

from waffle import switch_is_active
from waffle.models import Switch

if sys.argv[1] == "setup":
    call_command("migrate")
    Switch.objects.create(name="new-search", active=True)
elif sys.argv[1] == "off":
    switch = Switch.objects.get(name="new-search")
    switch.active = False
    switch.save()
elif sys.argv[1] == "check":
    assert switch_is_active("new-search") == Switch.objects.get().active
else:
    print(switch_is_active("new-search"))
