"""Updates one row in the transaction that has locked it, on PostgreSQL or MySQL."""

from interfaces import Connect, OperationalError, Work


# printed from here
def update_order(connect: Connect, order_id: int, work: Work) -> None:
    for _ in range(5):
        with connect() as db:  # closing the connection rolls back, and releases the lock
            try:
                db.execute("BEGIN")
                db.execute("SELECT state FROM orders WHERE id = %s FOR UPDATE", [order_id])
                row = db.fetchone()
                if row is None:
                    db.execute("ROLLBACK")
                    raise LookupError("no such order")
                state = work(row[0])
                db.execute("UPDATE orders SET state = %s WHERE id = %s", [state, order_id])
            except OperationalError:
                continue  # a broken connection or a time-out: nothing was committed
            db.execute("COMMIT")  # releases the lock; do not retry, as it may have committed
            return
    raise RuntimeError("gave up after 5 attempts")
