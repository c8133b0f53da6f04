"""Checks and inserts in the transaction that has locked the parent row."""

from interfaces import Connect, OperationalError, Work


# printed from here
def create_invoice(connect: Connect, order_id: int, work: Work) -> None:
    insert = "INSERT INTO invoices (order_id, amount) VALUES (%s, %s)"
    for _ in range(5):
        # Closing the connection rolls back, and releases the lock.
        with connect() as db:
            try:
                # On PostgreSQL, keep the default READ COMMITTED.
                db.execute("BEGIN")
                # Lock before any other read, because MySQL's snapshot begins
                # at the first one.
                db.execute(
                    "SELECT 1 FROM orders WHERE id = %s FOR UPDATE",
                    [order_id],
                )
                if db.fetchone() is None:
                    db.execute("ROLLBACK")
                    raise LookupError("no such order, so nothing is locked")
                db.execute(
                    "SELECT 1 FROM invoices WHERE order_id = %s", [order_id]
                )
                if db.fetchone() is None:
                    db.execute(insert, [order_id, work(order_id)])
            except OperationalError:
                # A broken connection or a time-out: nothing was committed.
                continue
            db.execute("COMMIT")  # releases the lock
            return
    raise RuntimeError("gave up after 5 attempts")
