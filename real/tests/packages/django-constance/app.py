"""A setting that is changed at run time. As a script, it creates the tables."""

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
    INSTALLED_APPS=[
        "django.contrib.auth",
        "django.contrib.contenttypes",
        "constance",
        "constance.backends.database",
    ],
    CONSTANCE_BACKEND="constance.backends.database.DatabaseBackend",
    CONSTANCE_CONFIG={"BANNER": ("Welcome", "The text at the top of each page")},
)
application = get_wsgi_application()

from constance import config  # noqa: E402


def banner(request: HttpRequest) -> HttpResponse:
    config.BANNER = request.POST["text"]
    return HttpResponse()


urlpatterns = [path("banner", banner)]

if __name__ == "__main__":
    call_command("migrate")
