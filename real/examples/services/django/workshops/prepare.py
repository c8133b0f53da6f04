"""Creates the tables and a full workshop with three people on its waiting list."""

import os

from django.core.management import call_command

import django


def main() -> None:
    os.environ["DJANGO_SETTINGS_MODULE"] = "workshops.settings"
    django.setup()
    from .models import Registration, Workshop

    call_command("migrate", run_syncdb=True)
    workshop = Workshop.objects.create(places=2)
    for position, name in enumerate(["ann", "bob", "cy", "dee", "eve"]):
        Registration.objects.create(workshop=workshop, name=name, waiting=position >= workshop.places)


if __name__ == "__main__":
    main()
