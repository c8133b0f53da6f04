"""Claims an order with a version check, calls a service with a key, and records the call."""

from interfaces import Cursor, Lock, Payments


# printed from here
# Once: ALTER TABLE orders ADD version bigint NOT NULL DEFAULT 0
def charge_order(
    db: Cursor, lock: Lock, order_id: int, payments: Payments
) -> None:
    change = """UPDATE orders SET state = %s, version = version + 1
        WHERE id = %s"""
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
                if state == "pending":
                    db.execute(
                        change + " AND version = %s",
                        ["charging", order_id, version],
                    )
                    if db.rowcount == 0:
                        continue  # another writer may have cancelled it
                elif state != "charging":
                    return
                db.execute("COMMIT")
                payments.charge(
                    order_id, idempotency_key=f"charge-{order_id}"
                )
                db.execute("BEGIN")
                db.execute(
                    change + " AND state = 'charging'", ["paid", order_id]
                )
                db.execute("COMMIT")
                return
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
