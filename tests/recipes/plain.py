"""The same jobs without a cure. They trust the lock, and commit each write at once."""

import json
from typing import Any

from interfaces import S3, Cursor, Decisions, Key, Lock, Payments, Table, Work, Writes


def read(db: Cursor, sql: str, *values: object) -> Any:
    """The first value of the result; `None` if there is no row."""
    db.execute("BEGIN")
    db.execute(sql, values)
    row = db.fetchone()
    db.execute("COMMIT")
    return row and row[0]


def read_existing(db: Cursor, sql: str, *values: object) -> Any:
    value = read(db, sql, *values)
    if value is None:
        raise LookupError("no such row")
    return value


def write(db: Cursor, sql: str, *values: object) -> int:
    db.execute("BEGIN")
    db.execute(sql, values)
    count = db.rowcount
    db.execute("COMMIT")
    return count


def update_row(db: Cursor, lock: Lock, order_id: int, work: Work) -> None:
    with lock:
        state = read_existing(db, "SELECT state FROM orders WHERE id = %s", order_id)
        write(db, "UPDATE orders SET state = %s WHERE id = %s", work(state), order_id)


def update_item(table: Table, lock: Lock, key: Key, work: Work) -> None:
    with lock:
        item = table.get_item(Key=key, ConsistentRead=True).get("Item")
        if item is None:
            raise LookupError("no such order")
        table.update_item(
            Key=key,
            UpdateExpression="SET #state = :state",
            ExpressionAttributeNames={"#state": "state"},
            ExpressionAttributeValues={":state": work(item["state"])},
        )


def update_object(s3: S3, lock: Lock, key: str, work: Work) -> None:
    with lock:
        order = json.load(s3.get_object(Bucket="orders", Key=key)["Body"])
        order["state"] = work(order["state"])
        s3.put_object(Bucket="orders", Key=key, Body=json.dumps(order))


def create_invoice(db: Cursor, lock: Lock, order_id: int, work: Work) -> None:
    with lock:
        if read(db, "SELECT 1 FROM invoices WHERE order_id = %s", order_id) is None:
            write(db, "INSERT INTO invoices VALUES (%s, %s)", order_id, work(order_id))


def transfer(db: Cursor, lock: Lock, source: int, target: int, cents: int) -> None:
    balance = "SELECT balance FROM accounts WHERE id = %s"
    with lock:
        debited = read_existing(db, balance, source) - cents
        credited = read_existing(db, balance, target) + cents
        write(db, "UPDATE accounts SET balance = %s WHERE id = %s", debited, source)
        write(db, "UPDATE accounts SET balance = %s WHERE id = %s", credited, target)


FINISHED_JOBS = "CREATE TABLE steps (job varchar(64))"


def shared_transfer(
    db: Cursor, lock: Lock, job_id: str, source: int, target: int, cents: int
) -> None:
    add = "UPDATE accounts SET balance = balance + %s WHERE id = %s"
    with lock:
        if read(db, "SELECT 1 FROM steps WHERE job = %s", job_id) is None:
            for account, change in [(source, -cents), (target, cents)]:
                if write(db, add, change, account) == 0:
                    raise LookupError("no such account")
            write(db, "INSERT INTO steps VALUES (%s)", job_id)


def charge_order(db: Cursor, lock: Lock, order_id: int, payments: Payments) -> None:
    with lock:
        if read_existing(db, "SELECT state FROM orders WHERE id = %s", order_id) == "pending":
            payments.charge(order_id)
            write(db, "UPDATE orders SET state = 'paid' WHERE id = %s", order_id)


def run_tick(db: Cursor, lock: Lock, job: str, tick: int, work: Writes) -> None:
    with lock:
        db.execute("BEGIN")
        work(db)
        db.execute("COMMIT")


def lead(db: Cursor, lock: Lock, decisions: Decisions) -> None:
    with lock:
        for write_decision in decisions:
            db.execute("BEGIN")
            write_decision(db)
            db.execute("COMMIT")
