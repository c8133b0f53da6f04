"""A worker with a scheduler, for the queues on the command line."""

import sys

from redis import Redis
from rq import Worker

Worker(sys.argv[1:], connection=Redis()).work(with_scheduler=True)
