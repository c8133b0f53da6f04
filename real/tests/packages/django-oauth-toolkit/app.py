"""An API that asks another server whether a token is valid. As a script, it creates the tables."""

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
    USE_TZ=True,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "oauth2_provider"],
    OAUTH2_PROVIDER={
        "RESOURCE_SERVER_INTROSPECTION_URL": "https://auth.example.com/introspect",
        "RESOURCE_SERVER_AUTH_TOKEN": "example",
    },
)
application = get_wsgi_application()

from oauth2_provider.decorators import protected_resource  # noqa: E402


@protected_resource()
def orders(request: HttpRequest) -> HttpResponse:
    return HttpResponse("no orders")


urlpatterns = [path("orders", orders)]

if __name__ == "__main__":
    call_command("migrate")
