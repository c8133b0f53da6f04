"""Adds one to a number, under a lock that is made with `cache.add`."""

import time

from django.conf import settings

settings.configure(
    CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": "redis://127.0.0.1:6379/0"}},
)

from django.core.cache import cache

while not cache.add("lock:stock", "taken", timeout=30):
    time.sleep(1)
try:
    stock = cache.get("stock", 0)
    time.sleep(0.5)
    cache.set("stock", stock + 1, timeout=None)
finally:
    cache.delete("lock:stock")
