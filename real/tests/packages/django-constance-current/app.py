"""Reads or changes a setting."""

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
    INSTALLED_APPS=["constance"],
    CONSTANCE_BACKEND="constance.backends.database.DatabaseBackend",
    CONSTANCE_CONFIG={"BANNER": ("Welcome", "Text at the top of each page")},
)
django.setup()

from constance import config

if sys.argv[1] == "setup":
    call_command("migrate")
elif sys.argv[1] == "write":
    config.BANNER = "Closed on Monday"
else:
    print(config.BANNER)
