"""Sends the queued mail, as cron does on each machine. With an argument, it queues one mail instead."""

import sys
import tempfile

import django
from django.conf import settings
from django.core.mail import send_mail
from django.core.management import call_command

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
    INSTALLED_APPS=["mailer"],
    EMAIL_BACKEND="mailer.backend.DbBackend",
    # Two machines do not share the lock file.
    MAILER_LOCK_PATH=tempfile.mkdtemp() + "/send_mail",
)
django.setup()

if sys.argv[1:]:
    call_command("migrate")
    send_mail("Your invoice", "10 EUR", "shop@example.com", ["ann@example.com"])
else:
    call_command("send_mail")
