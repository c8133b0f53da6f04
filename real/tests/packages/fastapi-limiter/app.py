"""An API that adds a reminder to an outbox. Each client may add one in a minute."""

import inspect

import aioredis
from fastapi import Depends, FastAPI
from fastapi_limiter import FastAPILimiter
from fastapi_limiter.depends import RateLimiter

app = FastAPI()


@app.on_event("startup")
async def connect() -> None:
    app.state.redis = await aioredis.create_redis_pool("redis://127.0.0.1:6379")
    # `init` is a coroutine only in newer versions.
    started = FastAPILimiter.init(app.state.redis)
    if inspect.isawaitable(started):
        await started


@app.post("/reminders", dependencies=[Depends(RateLimiter(times=1, minutes=1))])
async def remind() -> None:
    await app.state.redis.rpush("outbox", "reminder")
