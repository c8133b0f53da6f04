"""Checks and inserts on the connection that holds a named MySQL lock."""

from interfaces import Connect, OperationalError, Work


# printed from here
def create_invoice(connect: Connect, order_id: int, work: Work) -> None:
    insert = "INSERT INTO invoices (order_id, amount) VALUES (%s, %s)"
    for _ in range(5):
        # Close it, do not pool it: that rolls back and releases the lock.
        with connect() as db:
            try:
                db.execute("SELECT GET_LOCK(%s, 10)", [f"order-{order_id}"])
                if db.fetchone() != (1,):
                    continue
                # After the lock, so that the snapshot is fresh.
                db.execute("BEGIN")
                db.execute(
                    "SELECT 1 FROM invoices WHERE order_id = %s", [order_id]
                )
                if db.fetchone() is None:
                    db.execute(insert, [order_id, work(order_id)])
            except OperationalError:
                # A broken connection or a time-out: nothing was committed.
                continue
            db.execute("COMMIT")
            db.execute("SELECT RELEASE_LOCK(%s)", [f"order-{order_id}"])
            return
    raise RuntimeError("gave up after 5 attempts")
