"""Two jobs that each create a customer if necessary. One stores the name, and the other adds points."""

import sys

import django
from django.conf import settings
from django.db import connection, models

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
)
django.setup()

EMAIL = "ann@example.com"


class Customer(models.Model):
    email = models.EmailField(unique=True)
    name = models.CharField(max_length=100, default="")
    points = models.IntegerField(default=0)

    class Meta:
        app_label = "shop"


def prepare() -> None:
    with connection.schema_editor() as editor:
        editor.create_model(Customer)


def rename() -> None:
    Customer.objects.update_or_create(email=EMAIL, defaults={"name": "Ann"})


def reward() -> None:
    customer, _ = Customer.objects.get_or_create(email=EMAIL)
    Customer.objects.filter(pk=customer.pk).update(points=models.F("points") + 10)


{"prepare": prepare, "rename": rename, "reward": reward}[sys.argv[1]]()
