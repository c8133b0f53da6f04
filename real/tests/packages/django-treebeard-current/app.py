"""Adds a subcategory to the category that the argument names."""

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
    INSTALLED_APPS=["treebeard"],
)
django.setup()

from treebeard.ns_tree import NS_Node


class Category(NS_Node):
    name = models.CharField(max_length=30)

    class Meta:
        app_label = "shop"


if sys.argv[1] == "setup":
    with connection.schema_editor() as editor:
        editor.create_model(Category)
    root = Category.objects.add_root({"name": "all"})
    for name in ("books", "music"):
        Category.objects.add_child(root, {"name": name})
else:
    parent = Category.objects.get(name=sys.argv[1])
    Category.objects.add_child(parent, {"name": f"used {parent.name}"})
