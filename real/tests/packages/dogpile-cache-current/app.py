"""Gets a report from the cache, and builds it if it is missing."""

from dogpile.cache import make_region

region = make_region().configure(
    "dogpile.cache.redis",
    expiration_time=3600,
    arguments={"host": "localhost", "distributed_lock": True, "thread_local_lock": False, "lock_timeout": 30},
)


@region.cache_on_arguments()
def report() -> str:
    print("report built")
    return "42 visitors"


report()
