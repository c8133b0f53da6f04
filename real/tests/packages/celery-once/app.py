"""Queues the export of a shop's orders, unless that export is already in the queue."""

from celery import Celery
from celery_once import QueueOnce

URL = "redis://localhost:6379/0"

app = Celery("shop", broker=URL)
app.conf.ONCE = {"backend": "celery_once.backends.Redis", "settings": {"url": URL, "default_timeout": 3600}}


@app.task(name="export_orders", base=QueueOnce, once={"graceful": True})
def export_orders(shop: int) -> None:
    print(f"exported the orders of shop {shop}")


if __name__ == "__main__":
    export_orders.delay(7)
