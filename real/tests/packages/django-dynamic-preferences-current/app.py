"""Reads a preference, or changes the title of the site."""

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
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "dynamic_preferences"],
)
django.setup()

from dynamic_preferences.preferences import Section
from dynamic_preferences.registries import global_preferences_registry
from dynamic_preferences.types import BooleanPreference, StringPreference


@global_preferences_registry.register
class Title(StringPreference):
    section = Section("general")
    name = "title"
    default = "Untitled"


@global_preferences_registry.register
class MaintenanceMode(BooleanPreference):
    name = "maintenance_mode"
    default = False


preferences = global_preferences_registry.manager()
if sys.argv[1] == "setup":
    call_command("migrate")
elif sys.argv[1] == "rename":
    preferences["general__title"] = "Corner shop"
else:
    print(preferences[sys.argv[2]])
