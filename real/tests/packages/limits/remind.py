"""Adds a reminder to an outbox. All instances together may add one in ten seconds."""

import time

from limits.storage import storage_from_string
from limits.strategies import FixedWindowRateLimiter
from redis import Redis

from limits import parse

URL = "redis://127.0.0.1:6379"

storage = storage_from_string(URL)
limiter = FixedWindowRateLimiter(storage)
rate = parse("1 per 10 seconds")

while not limiter.hit(rate, "reminders"):
    time.sleep(3)
Redis.from_url(URL).rpush("outbox", "reminder")
