"""The shop's tables, and its connections to PostgreSQL, Redis and the payment provider."""

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import datetime
from uuid import UUID, uuid4

import httpx
from redis import Redis
from redis.exceptions import LockError
from sqlalchemy import ForeignKey, create_engine, func
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, sessionmaker

from fastapi import HTTPException

engine = create_engine(os.environ.get("DATABASE_URL", "postgresql+psycopg://shop:example@db:5432/shop"))
sessions = sessionmaker(engine, expire_on_commit=False)
redis = Redis.from_url(os.environ.get("REDIS_URL", "redis://redis:6379/0"))
payments = httpx.Client(base_url=os.environ.get("PAYMENTS_URL", "https://payments.example.com"))


class Base(DeclarativeBase):
    pass


class Item(Base):
    __tablename__ = "items"
    id: Mapped[int] = mapped_column(primary_key=True)
    cents: Mapped[int]
    sold: Mapped[int] = mapped_column(default=0)
    version: Mapped[int] = mapped_column(default=0)
    fencing_token: Mapped[int] = mapped_column(default=0)
    updated_at: Mapped[datetime] = mapped_column(server_default=func.now(), onupdate=func.now())


class Sale(Base):
    __tablename__ = "sales"
    id: Mapped[UUID] = mapped_column(primary_key=True, default=uuid4)
    item_id: Mapped[int]
    cents: Mapped[int]
    created_at: Mapped[datetime] = mapped_column(server_default=func.now())


class Order(Base):
    __tablename__ = "orders"
    id: Mapped[int] = mapped_column(primary_key=True)
    cents: Mapped[int]
    paid: Mapped[bool] = mapped_column(default=False)


class Redemption(Base):
    __tablename__ = "redemptions"
    id: Mapped[int] = mapped_column(primary_key=True)
    code: Mapped[str] = mapped_column(unique=True)


class Gift(Base):
    """A gift that is added to an order. Each order should get one, but no constraint says so."""

    __tablename__ = "gifts"
    id: Mapped[int] = mapped_column(primary_key=True)
    order_id: Mapped[int] = mapped_column(ForeignKey("orders.id"))


class AuditEntry(Base):
    __tablename__ = "audit_entries"
    id: Mapped[int] = mapped_column(primary_key=True)
    message: Mapped[str]
    created_at: Mapped[datetime] = mapped_column(server_default=func.now())


@contextmanager
def locked(name: str) -> Iterator[None]:
    """Holds a Redis lock with a lease of 10 s. Answers 409 if the lock stays taken for 15 s."""
    lock = redis.lock(f"lock:{name}", timeout=10, blocking_timeout=15)
    if not lock.acquire():
        raise HTTPException(409, "busy")
    try:
        yield
    finally:
        with suppress(LockError):
            lock.release()
