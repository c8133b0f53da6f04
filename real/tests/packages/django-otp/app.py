"""The second step of a login, with a single-use code. As a script, it creates the user and the code."""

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
        "django.contrib.sessions",
        "django_otp",
        "django_otp.plugins.otp_static",
    ],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
)
application = get_wsgi_application()

from django.contrib.auth import get_user_model, login  # noqa: E402
from django_otp import match_token  # noqa: E402


def verify(request: HttpRequest) -> HttpResponse:
    user = get_user_model().objects.get(username=request.POST["username"])
    if match_token(user, request.POST["code"]) is None:
        return HttpResponse(status=403)
    login(request, user)
    return HttpResponse()


urlpatterns = [path("verify", verify)]

if __name__ == "__main__":
    call_command("migrate")
    device = get_user_model().objects.create_user("ann").staticdevice_set.create(name="backup")
    device.token_set.create(token="k7mq2xwp")
