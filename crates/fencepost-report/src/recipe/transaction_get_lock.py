"""Updates one row on the connection that holds a named MySQL lock."""

from interfaces import Connect, OperationalError, Work


# printed from here
# Once: CREATE TABLE jobs (id varchar(64) PRIMARY KEY)
def update_order(
    connect: Connect, order_id: int, job_id: str, work: Work
) -> None:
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
                    "SELECT state FROM orders WHERE id = %s", [order_id]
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
            db.execute("COMMIT")
            db.execute("SELECT RELEASE_LOCK(%s)", [f"order-{order_id}"])
            return
    raise RuntimeError("gave up after 5 attempts")
