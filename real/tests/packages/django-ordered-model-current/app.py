"""Appends an item to an ordered list."""

import sys

import django
from django.conf import settings
from django.db import connection, models

settings.configure(
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": "localhost",
            "NAME": "app",
            "USER": "app",
        }
    },
    INSTALLED_APPS=["ordered_model"],
)
django.setup()

from ordered_model.models import OrderedModel


class Item(OrderedModel):
    name = models.CharField(max_length=30)

    class Meta(OrderedModel.Meta):
        app_label = "shop"


if sys.argv[1] == "setup":
    with connection.schema_editor() as editor:
        editor.create_model(Item)
    Item.objects.create(name="bread")
else:
    Item.objects.create(name=sys.argv[1])
