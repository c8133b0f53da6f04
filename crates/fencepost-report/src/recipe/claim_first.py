"""Commits a claim before it calls an outside service, so that nobody calls twice."""

from interfaces import Cursor, Lock, Payments


# printed from here
# Once: ALTER TABLE orders ADD version bigint NOT NULL DEFAULT 0
def charge_at_most_once(
    db: Cursor, lock: Lock, order_id: int, payments: Payments
) -> None:
    write = """UPDATE orders SET state = %s, version = version + 1
        WHERE id = %s AND version = %s"""
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            try:
                db.execute("BEGIN")
                db.execute(
                    "SELECT state, version FROM orders WHERE id = %s",
                    [order_id],
                )
                row = db.fetchone()
                if row is None:
                    raise LookupError("no such order")
                state, version = row
                if state != "pending":
                    return
                db.execute(write, ["claimed", order_id, version])
                if db.rowcount == 1:  # 0 if somebody else has written
                    # A crash or an error from here on can lose the call.
                    db.execute("COMMIT")
                    payments.charge(order_id)  # never retry this
                    return
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
