"""A login page behind django-axes. As a script, it creates a user and the given number of failed logins."""

import sys

from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

settings.configure(
    SECRET_KEY="example",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "axes"],
    MIDDLEWARE=["axes.middleware.AxesMiddleware"],
    AUTHENTICATION_BACKENDS=["axes.backends.AxesBackend", "django.contrib.auth.backends.ModelBackend"],
)
application = get_wsgi_application()

from django.contrib.auth import authenticate, get_user_model  # noqa: E402


def login(request: HttpRequest) -> HttpResponse:
    user = authenticate(request, username=request.POST["username"], password=request.POST["password"])
    return HttpResponse(status=200 if user else 401)


urlpatterns = [path("login", login)]

if __name__ == "__main__":
    from django.test import Client

    call_command("migrate")
    get_user_model().objects.create_user("ann", password="right")
    for _ in range(int(sys.argv[1])):
        Client(HTTP_USER_AGENT="app").post("/login", {"username": "ann", "password": "wrong"})
