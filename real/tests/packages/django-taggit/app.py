"""Articles with tags, in MySQL. As a script, it creates the tables and two articles."""

import pymysql
from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import HttpRequest, HttpResponse
from django.urls import path

pymysql.install_as_MySQLdb()
settings.configure(
    SECRET_KEY="example",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1", "NAME": "blog"}},
    INSTALLED_APPS=["django.contrib.contenttypes", "taggit"],
)
application = get_wsgi_application()

from taggit.managers import TaggableManager


class Article(models.Model):
    title = models.CharField(max_length=100)
    tags = TaggableManager()

    class Meta:
        app_label = "blog"


def add_tag(request: HttpRequest, article: int) -> HttpResponse:
    Article.objects.get(pk=article).tags.add(request.POST["tag"])
    return HttpResponse()


urlpatterns = [path("articles/<int:article>/tags", add_tag)]

if __name__ == "__main__":
    call_command("migrate")
    with connection.schema_editor() as editor:
        editor.create_model(Article)
    for title in ("Sencha", "Assam"):
        Article.objects.create(title=title).tags.add("drinks")
