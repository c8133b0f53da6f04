"""A user withdraws a vote for an idea. As a script, it creates the idea and two votes."""

from django.conf import settings
from django.conf.urls import url
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import HttpRequest, HttpResponse

settings.configure(
    SECRET_KEY="example",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "forum"}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "vote"],
    MIDDLEWARE_CLASSES=[],
)
application = get_wsgi_application()

from django.contrib.auth.models import User
from vote.managers import VotableManager
from vote.models import Vote


class Idea(models.Model):
    vote_count = models.IntegerField(default=0)
    votes = VotableManager(extra_field="vote_count")

    class Meta:
        app_label = "forum"


def withdraw(request: HttpRequest) -> HttpResponse:
    user = User.objects.get(username=request.POST["username"])
    idea = Idea.objects.get()
    if idea.votes.exists(user.pk):
        idea.votes.down(user.pk)
    return HttpResponse()


urlpatterns = [url("^withdraw$", withdraw)]

if __name__ == "__main__":
    call_command("migrate", "auth")
    call_command("migrate", run_syncdb=True)
    with connection.schema_editor() as editor:
        editor.create_model(Idea)
    idea = Idea.objects.create(vote_count=2)
    for name in ("ann", "bob"):
        Vote.objects.create(user_id=User.objects.create_user(name).pk, content_object=idea)
