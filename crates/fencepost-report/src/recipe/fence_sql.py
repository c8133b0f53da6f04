"""Updates one row with a fencing token, on PostgreSQL or MySQL.

MySQL counts changed rows, not matched ones. So the write raises `version`, and counts even if
the state stays the same.
"""

from interfaces import Cursor, FencedLock, Work


# printed from here
# Once: ALTER TABLE orders ADD fence bigint NOT NULL DEFAULT 0
# Once: ALTER TABLE orders ADD version bigint NOT NULL DEFAULT 0
# Once: CREATE TABLE jobs (id varchar(64) PRIMARY KEY)
def update_order(
    db: Cursor, lock: FencedLock, order_id: int, job_id: str, work: Work
) -> None:
    store_token = "UPDATE orders SET fence = %s WHERE id = %s AND fence < %s"
    write = """UPDATE orders SET state = %s, version = version + 1
        WHERE id = %s AND fence = %s"""
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock as token:
            try:
                db.execute("BEGIN")
                db.execute(store_token, [token, order_id, token])
                is_newest = db.rowcount == 1
                db.execute(
                    "SELECT state FROM orders WHERE id = %s", [order_id]
                )
                row = db.fetchone()
                if row is None:
                    raise LookupError("no such order")
                db.execute("SELECT 1 FROM jobs WHERE id = %s", [job_id])
                if db.fetchone() is not None:
                    return  # an earlier attempt has committed
                if is_newest:
                    # From now on, the row refuses earlier holders.
                    db.execute("COMMIT")
                    db.execute("BEGIN")
                    db.execute(write, [work(row[0]), order_id, token])
                    # MySQL counts changed rows, so `write` raises version.
                    if db.rowcount == 1:
                        db.execute(
                            "INSERT INTO jobs (id) VALUES (%s)", [job_id]
                        )
                        db.execute("COMMIT")
                        return
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
