"""A tree of categories. As a script, it creates the table and the root."""

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

settings.configure(
    SECRET_KEY="example",
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop"}},
    INSTALLED_APPS=["treebeard"],
)
application = get_wsgi_application()

from django.db import connection, models  # noqa: E402
from treebeard.mp_tree import MP_Node  # noqa: E402


class Category(MP_Node):
    name = models.CharField(max_length=30)

    class Meta:
        app_label = "shop"


def add(request: HttpRequest, parent: int) -> HttpResponse:
    Category.objects.get(pk=parent).add_child(name=request.POST["name"])
    return HttpResponse(status=201)


urlpatterns = [path("categories/<int:parent>/children", add)]

if __name__ == "__main__":
    with connection.schema_editor() as editor:
        editor.create_model(Category)
    Category.add_root(name="drinks")
