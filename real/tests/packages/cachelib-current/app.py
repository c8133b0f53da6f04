"""Builds a report, unless that was done in the last minute."""

from cachelib import RedisCache

if RedisCache().add("report-is-fresh", True, timeout=60):
    print("report built")
