"""A shop with many ways to sell an item or to pay an order. `cases.toml` says which are correct."""

from uuid import uuid4

from psycopg.errors import SerializationFailure
from sqlalchemy import func, select, text, update
from sqlalchemy.exc import IntegrityError, OperationalError
from sqlalchemy.orm import Session
from stores import AuditEntry, Gift, Item, Order, Redemption, Sale, locked, payments, redis, sessions

from fastapi import FastAPI, HTTPException

app = FastAPI()


def sell(db: Session, item: Item) -> None:
    item.sold += 1
    db.add(Sale(item_id=item.id, cents=item.cents))
    db.flush()


def sell_if_unchanged(item_id: int) -> bool:
    """Sells an item, unless its version changes between the read and the write."""
    with sessions.begin() as db:
        item = db.get_one(Item, item_id)
        unchanged = update(Item).where(Item.id == item_id, Item.version == item.version)
        if not db.scalar(unchanged.values(sold=item.sold + 1, version=item.version + 1).returning(Item.id)):
            return False
        db.add(Sale(item_id=item_id, cents=item.cents))
        return True


def charge(order: Order, headers: dict[str, str]) -> None:
    if order.paid:
        raise HTTPException(409, "already paid")
    body = {"order": order.id, "cents": order.cents}
    payments.post("/charges", json=body, headers=headers).raise_for_status()
    order.paid = True


# Correct handlers


@app.post("/items/{item_id}/atomic-update")
def atomic_update(item_id: int) -> dict[str, int]:
    with sessions.begin() as db:
        increment = update(Item).where(Item.id == item_id).values(sold=Item.sold + 1)
        return {"sold": db.scalars(increment.returning(Item.sold)).one()}


@app.post("/items/{item_id}/for-update")
def for_update(item_id: int) -> None:
    with sessions.begin() as db:
        sell(db, db.get_one(Item, item_id, with_for_update=True))


@app.post("/items/{item_id}/advisory-lock")
def advisory_lock(item_id: int) -> None:
    with sessions.begin() as db:
        db.execute(select(func.pg_advisory_xact_lock(item_id)))
        sell(db, db.get_one(Item, item_id))


@app.post("/items/{item_id}/optimistic")
def optimistic(item_id: int) -> None:
    if not sell_if_unchanged(item_id):
        raise HTTPException(409, "the item has changed")


@app.post("/items/{item_id}/optimistic-with-retry")
def optimistic_with_retry(item_id: int) -> None:
    if not any(sell_if_unchanged(item_id) for _ in range(5)):
        raise HTTPException(409, "the item keeps changing")


@app.post("/items/{item_id}/serializable")
def serializable(item_id: int) -> None:
    for _ in range(5):
        try:
            with sessions.begin() as db:
                db.connection(execution_options={"isolation_level": "SERIALIZABLE"})
                sell(db, db.get_one(Item, item_id))
            return
        except OperationalError as error:
            if not isinstance(error.orig, SerializationFailure):
                raise
    raise HTTPException(409, "the item keeps changing")


@app.post("/items/{item_id}/fenced")
def fenced(item_id: int) -> None:
    """Stores a fencing token in the row first, so that a holder whose lease has run out cannot write."""
    with locked(f"item:{item_id}"):
        token = redis.incr(f"fencing-token:{item_id}")
        row = update(Item).where(Item.id == item_id).returning(Item)
        with sessions.begin() as db:
            item = db.scalar(row.where(Item.fencing_token < token).values(fencing_token=token))
        if item is None:
            raise HTTPException(409, "the lock was lost")
        with sessions.begin() as db:
            if not db.scalar(row.where(Item.fencing_token == token).values(sold=item.sold + 1)):
                raise HTTPException(409, "the lock was lost")
            db.add(Sale(item_id=item_id, cents=item.cents))


@app.post("/items/{item_id}/cached-price")
def cached_price(item_id: int) -> dict[str, str]:
    """Both copies may miss the cache and fill it. That is harmless, because they store the same price."""
    with sessions.begin() as db:
        cents = redis.get(f"price:{item_id}")
        if cents is None:
            cents = str(db.get_one(Item, item_id).cents)
            redis.set(f"price:{item_id}", cents, ex=300)
        sale = Sale(id=uuid4(), item_id=item_id, cents=int(cents))
        db.add(sale)
    return {"sale": str(sale.id)}


@app.post("/coupons/{code}/unique-row")
def unique_row(code: str) -> None:
    """Redeems a coupon once, and records refused attempts too."""
    try:
        with sessions.begin() as db:
            db.add_all([Redemption(code=code), AuditEntry(message=f"redeemed {code}")])
    except IntegrityError:
        with sessions.begin() as db:
            db.add(AuditEntry(message=f"refused {code}"))
        raise HTTPException(409, "already redeemed") from None


@app.post("/orders/{order_id}/pay-with-key")
def pay_with_key(order_id: int) -> None:
    with locked(f"order:{order_id}"), sessions.begin() as db:
        charge(db.get_one(Order, order_id), {"Idempotency-Key": f"order-{order_id}"})


# Broken handlers


@app.post("/items/{item_id}/no-lock")
def no_lock(item_id: int) -> None:
    """A transaction alone does not stop both copies from reading the same count."""
    with sessions.begin() as db:
        sell(db, db.get_one(Item, item_id))


@app.post("/items/{item_id}/lock-per-customer")
def lock_per_customer(item_id: int, customer: str) -> None:
    """The lock names the customer, but the customers share the item."""
    with locked(f"customer:{customer}"), sessions.begin() as db:
        sell(db, db.get_one(Item, item_id))


@app.post("/items/{item_id}/read-before-lock")
def read_before_lock(item_id: int) -> None:
    """The item may change while this copy waits for the lock."""
    with sessions() as db:
        item = db.get_one(Item, item_id)
        with locked(f"item:{item_id}"):
            sell(db, item)
            db.commit()


@app.post("/items/{item_id}/release-before-commit")
def release_before_commit(item_id: int) -> None:
    """The inner context ends first, so the next holder can read the old count."""
    with sessions.begin() as db, locked(f"item:{item_id}"):
        sell(db, db.get_one(Item, item_id))


@app.post("/items/{item_id}/unfenced")
def unfenced(item_id: int) -> None:
    """A copy that pauses for longer than the lease overwrites the next holder's count."""
    with locked(f"item:{item_id}"), sessions.begin() as db:
        sell(db, db.get_one(Item, item_id))


@app.post("/orders/{order_id}/insert-where-not-exists")
def insert_where_not_exists(order_id: int) -> None:
    """The race is inside one statement, which cannot see the other copy's uncommitted row."""
    statement = text(
        "insert into gifts (order_id) select :id where not exists (select from gifts where order_id = :id)"
    )
    with sessions() as db:
        db.connection(execution_options={"isolation_level": "AUTOCOMMIT"})
        db.execute(statement, {"id": order_id})


@app.post("/orders/{order_id}/snapshot-before-lock")
def snapshot_before_lock(order_id: int) -> None:
    """The transaction takes its snapshot when it begins to wait for the lock, so it misses the other gift."""
    with sessions.begin() as db:
        db.connection(execution_options={"isolation_level": "REPEATABLE READ"})
        db.execute(select(func.pg_advisory_xact_lock(order_id)))
        if db.scalar(select(Gift).where(Gift.order_id == order_id)) is None:
            db.add(Gift(order_id=order_id))


@app.post("/orders/{order_id}/pay-without-key")
def pay_without_key(order_id: int) -> None:
    """If this copy dies between the charge and the commit, the next one charges again."""
    with sessions.begin() as db:
        charge(db.get_one(Order, order_id, with_for_update=True), {})
