"""Updates one row with a version check, on PostgreSQL or MySQL."""

from interfaces import Cursor, Lock, Work


# printed from here
# Once: ALTER TABLE orders ADD version bigint NOT NULL DEFAULT 0
# Once: CREATE TABLE jobs (id varchar(64) PRIMARY KEY)
def update_order(
    db: Cursor, lock: Lock, order_id: int, job_id: str, work: Work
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
                db.execute("SELECT 1 FROM jobs WHERE id = %s", [job_id])
                if db.fetchone() is not None:
                    return  # an earlier attempt has committed
                state, version = row
                db.execute(write, [work(state), order_id, version])
                if db.rowcount == 1:  # 0 if somebody else has written
                    db.execute("INSERT INTO jobs (id) VALUES (%s)", [job_id])
                    db.execute("COMMIT")
                    return
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
