"""Checks and inserts in the transaction that holds a PostgreSQL advisory lock."""

from interfaces import Connect, OperationalError, Work


# printed from here
def create_invoice(connect: Connect, order_id: int, work: Work) -> None:
    insert = "INSERT INTO invoices (order_id, amount) VALUES (%s, %s)"
    for _ in range(5):
        # Closing the connection rolls back, and releases the lock.
        with connect() as db:
            try:
                db.execute("BEGIN ISOLATION LEVEL READ COMMITTED")
                db.execute("SET LOCAL lock_timeout = '10s'")
                db.execute("SELECT pg_advisory_xact_lock(%s)", [order_id])
                db.execute(
                    "SELECT 1 FROM invoices WHERE order_id = %s", [order_id]
                )
                if db.fetchone() is not None:
                    db.execute("ROLLBACK")
                    return  # it exists already
                db.execute(insert, [order_id, work(order_id)])
            except OperationalError:
                # A broken connection or a time-out: nothing was committed.
                continue
            db.execute("COMMIT")  # releases the lock
            return
    raise RuntimeError("gave up after 5 attempts")
