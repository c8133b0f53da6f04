"""A webhook that completes a paid order. As a script, it creates a subscriber with two open orders."""

from datetime import date, timedelta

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
        "ordered_model",
        "sequences",
        "plans",
    ],
    PLANS_CURRENCY="EUR",
    SEND_PLANS_EMAILS=False,
)
application = get_wsgi_application()

from django.contrib.auth import get_user_model
from plans.models import Order, Plan, PlanPricing, Pricing, UserPlan


def paid(request: HttpRequest, order_id: int) -> HttpResponse:
    Order.objects.get(pk=order_id).complete_order()
    return HttpResponse()


urlpatterns = [path("orders/<int:order_id>/paid", paid)]

if __name__ == "__main__":
    call_command("migrate")
    user = get_user_model().objects.create_user("ann")
    plan = Plan.objects.create(name="Pro", slug="pro", available=True)
    month = Pricing.objects.create(name="Month", period=30)
    PlanPricing.objects.create(plan=plan, pricing=month, price=10)
    UserPlan.objects.create(user=user, plan=plan, expire=date.today() + timedelta(days=10))
    for _ in range(2):
        Order.objects.create(user=user, plan=plan, pricing=month, amount=10, currency="EUR")
