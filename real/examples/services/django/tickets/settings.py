import os
from urllib.parse import urlparse

SECRET_KEY = "only for this example"
ALLOWED_HOSTS = ["127.0.0.1", "localhost"]
INSTALLED_APPS = ["tickets"]
ROOT_URLCONF = "tickets.urls"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"

database = urlparse(os.environ.get("DATABASE_URL", "postgres://tickets:example@db:5432/tickets_production"))
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": database.hostname,
        "PORT": database.port,
        "NAME": database.path.removeprefix("/"),
        "USER": database.username,
        "PASSWORD": database.password,
        "ATOMIC_REQUESTS": True,
    }
}
CACHES = {
    "default": {
        "BACKEND": "django_redis.cache.RedisCache",
        "LOCATION": os.environ.get("REDIS_URL", "redis://:example@cache:6379/1"),
    }
}

# Django prints no tracebacks in production unless it is told to.
LOGGING = {
    "version": 1,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"], "level": "ERROR"},
}
