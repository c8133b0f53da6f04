"""Stores a purchase, and its customer if she is new. With `prepare`, it creates the tables."""

import sys

from tortoise import Tortoise, fields, run_async
from tortoise.models import Model


class Customer(Model):
    email = fields.CharField(max_length=100, unique=True)


class Purchase(Model):
    customer = fields.ForeignKeyField("shop.Customer")
    product = fields.CharField(max_length=100)


async def main(argument: str) -> None:
    await Tortoise.init(db_url="postgres://postgres@127.0.0.1:5432/shop", modules={"shop": ["__main__"]})
    if argument == "prepare":
        await Tortoise.generate_schemas()
        return
    customer, _ = await Customer.get_or_create(email="ann@example.com")
    await Purchase.create(customer=customer, product=argument)


run_async(main(sys.argv[1]))
