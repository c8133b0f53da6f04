"""Updates one row in the transaction that has locked it, on PostgreSQL or MySQL."""

from interfaces import Connect, OperationalError, Work


# printed from here
# Once: CREATE TABLE jobs (id varchar(64) PRIMARY KEY)
def update_order(
    connect: Connect, order_id: int, job_id: str, work: Work
) -> None:
    for _ in range(5):
        # Closing the connection rolls back, and releases the lock.
        with connect() as db:
            try:
                db.execute("BEGIN")
                db.execute(
                    "SELECT state FROM orders WHERE id = %s FOR UPDATE",
                    [order_id],
                )
                row = db.fetchone()
                if row is None:
                    db.execute("ROLLBACK")
                    raise LookupError("no such order")
                db.execute("SELECT 1 FROM jobs WHERE id = %s", [job_id])
                if db.fetchone() is not None:
                    db.execute("ROLLBACK")
                    return  # an earlier attempt has committed
                state = work(row[0])
                db.execute(
                    "UPDATE orders SET state = %s WHERE id = %s",
                    [state, order_id],
                )
                db.execute("INSERT INTO jobs (id) VALUES (%s)", [job_id])
            except OperationalError:
                # A broken connection or a time-out: nothing was committed.
                continue
            db.execute("COMMIT")  # releases the lock
            return
    raise RuntimeError("gave up after 5 attempts")
