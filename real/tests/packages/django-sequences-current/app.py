"""Opens a ticket with the next number of a sequence without gaps."""

import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.db import connection, models, transaction

settings.configure(
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": "localhost",
            "NAME": "app",
            "USER": "app",
        }
    },
    INSTALLED_APPS=["sequences.apps.SequencesConfig"],
)
django.setup()

from sequences import get_next_value


class Ticket(models.Model):
    number = models.IntegerField()

    class Meta:
        app_label = "desk"


if sys.argv[1] == "setup":
    call_command("migrate")
    with connection.schema_editor() as editor:
        editor.create_model(Ticket)
else:
    with transaction.atomic():
        Ticket.objects.create(number=get_next_value("tickets"))
