"""Two products, two open baskets (1 and 2), and two orders that wait for shipping (100003 and 100004)."""

import shop
from django.contrib.auth import get_user_model
from django.core.management import call_command
from oscar.core.loading import get_class, get_model

call_command("migrate", verbosity=0, skip_checks=True)
kind = get_model("catalogue", "ProductClass").objects.create(name="Goods")
partner = get_model("partner", "Partner").objects.create(name="Warehouse")
products = {}
for name in ("tea", "cup"):
    products[name] = get_model("catalogue", "Product").objects.create(title=name, product_class=kind)
    products[name].stockrecords.create(partner=partner, partner_sku=name, price=5, num_in_stock=10)
baskets = []
for user, names in {"ann": ["tea", "cup"], "bob": ["cup", "tea"], "cy": ["tea"], "di": ["tea"]}.items():
    basket = get_model("basket", "Basket").objects.create(
        owner=get_user_model().objects.create(username=user)
    )
    basket.strategy = get_class("partner.strategy", "Selector")().strategy()
    for name in names:
        basket.add_product(products[name])
    baskets.append(basket)
for basket in baskets[2:]:
    shop.place(basket)
