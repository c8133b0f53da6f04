"""Schedules a reminder in so many seconds."""

import sys
from datetime import timedelta

from redis import Redis
from rq import Queue

Queue("default", connection=Redis()).enqueue_in(timedelta(seconds=int(sys.argv[1])), "jobs.remind", 1)
