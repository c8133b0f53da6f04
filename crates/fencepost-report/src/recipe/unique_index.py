"""Checks and inserts, with a unique index that refuses a duplicate."""

from interfaces import Cursor, IntegrityError, Lock, Work


# printed from here
# Once: CREATE UNIQUE INDEX one_invoice_per_order ON invoices (order_id)
def create_invoice(db: Cursor, lock: Lock, order_id: int, work: Work) -> None:
    insert = "INSERT INTO invoices (order_id, amount) VALUES (%s, %s)"
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            try:
                db.execute("BEGIN")
                db.execute(
                    "SELECT 1 FROM invoices WHERE order_id = %s", [order_id]
                )
                if db.fetchone() is None:
                    db.execute(insert, [order_id, work(order_id)])
                db.execute("COMMIT")
                return
            except IntegrityError:
                # A duplicate key: it exists already, and the next read finds
                # it.
                continue
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
