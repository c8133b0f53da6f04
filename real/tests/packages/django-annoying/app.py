"""A profile that is created at its first use. As a script, it creates the tables and a user."""

from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import HttpRequest, HttpResponse
from django.urls import path

settings.configure(
    SECRET_KEY="example",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes"],
)
application = get_wsgi_application()

from annoying.fields import AutoOneToOneField
from django.contrib.auth.models import User


class Profile(models.Model):
    user = AutoOneToOneField(User, primary_key=True, on_delete=models.CASCADE)
    language = models.CharField(max_length=10, default="en")

    class Meta:
        app_label = "shop"


def language(request: HttpRequest, username: str) -> HttpResponse:
    return HttpResponse(User.objects.get(username=username).profile.language)


urlpatterns = [path("users/<username>/language", language)]

if __name__ == "__main__":
    call_command("migrate")
    with connection.schema_editor() as editor:
        editor.create_model(Profile)
    User.objects.create_user("ann")
