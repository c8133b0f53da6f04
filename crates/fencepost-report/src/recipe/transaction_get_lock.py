"""Updates one row on the connection that holds a named MySQL lock."""

from interfaces import Connect, OperationalError, Work


# printed from here
def update_order(connect: Connect, order_id: int, work: Work) -> None:
    for _ in range(5):
        with connect() as db:  # close it, do not pool it: that rolls back and releases the lock
            try:
                db.execute("SELECT GET_LOCK(%s, 10)", [f"order-{order_id}"])
                if db.fetchone() != (1,):
                    continue
                db.execute("BEGIN")  # after the lock, so that the snapshot is fresh
                db.execute("SELECT state FROM orders WHERE id = %s", [order_id])
                row = db.fetchone()
                if row is None:
                    db.execute("ROLLBACK")
                    raise LookupError("no such order")
                state = work(row[0])
                db.execute("UPDATE orders SET state = %s WHERE id = %s", [state, order_id])
            except OperationalError:
                continue  # a broken connection or a time-out: nothing was committed
            db.execute("COMMIT")  # do not retry if this fails: it may have committed
            db.execute("SELECT RELEASE_LOCK(%s)", [f"order-{order_id}"])
            return
    raise RuntimeError("gave up after 5 attempts")
