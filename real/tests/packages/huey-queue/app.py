"""A huey task on Redis."""

import time

from huey import RedisHuey

huey = RedisHuey("shop")


@huey.task()
def charge(order: int) -> None:
    print(f"start order {order}")
    time.sleep(2)
    print(f"charged order {order}")
