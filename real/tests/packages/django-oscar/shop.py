"""The order API of a small shop."""

import os
from typing import Any

from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, JsonResponse
from django.urls import path
from oscar.core.loading import get_class, get_model

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "settings")
application = get_wsgi_application()


def place(basket: Any) -> Any:  # noqa: ANN401 (Oscar loads its models at run time)
    basket.strategy = get_class("partner.strategy", "Selector")().strategy()
    shipping = get_class("shipping.methods", "Free")()
    charge = shipping.calculate(basket)
    total = get_class("checkout.calculators", "OrderTotalCalculator")().calculate(basket, charge)
    order = get_class("order.utils", "OrderCreator")().place_order(
        basket=basket, total=total, shipping_method=shipping, shipping_charge=charge, user=basket.owner
    )
    basket.submit()
    return order


def checkout(request: HttpRequest, basket: int) -> JsonResponse:
    return JsonResponse({"order": place(get_model("basket", "Basket").open.get(pk=basket)).number})


def ship(request: HttpRequest, number: str) -> JsonResponse:
    order = get_model("order", "Order").objects.get(number=number)
    lines = list(order.lines.all())
    handler = get_class("order.processing", "EventHandler")()
    handler.consume_stock_allocations(order, lines, [line.quantity for line in lines])
    order.status = "Shipped"
    order.save()
    return JsonResponse({"shipped": number})


urlpatterns = [path("checkout/<int:basket>", checkout), path("ship/<number>", ship)]
