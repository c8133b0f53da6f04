"""A Dramatiq actor on Redis. Run as a script, this file sends it a message."""

import time

import dramatiq
from dramatiq.brokers.redis import RedisBroker

dramatiq.set_broker(RedisBroker())


@dramatiq.actor
def charge(order: int) -> None:
    print(f"start order {order}")
    time.sleep(2)
    print(f"charged order {order}")


if __name__ == "__main__":
    charge.send(1)
