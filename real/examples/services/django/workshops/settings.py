from tickets.settings import *  # noqa: F403

INSTALLED_APPS = ["tickets", "workshops"]
ROOT_URLCONF = "workshops.urls"
