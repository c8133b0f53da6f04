"""Leads for one term. It stores its fencing token once, and each decision checks it."""

from interfaces import Cursor, Decisions, FencedLock


# printed from here
# Once: CREATE TABLE leadership (id int PRIMARY KEY, fence bigint NOT NULL)
# Once: INSERT INTO leadership VALUES (1, 0)
def lead(db: Cursor, lock: FencedLock, decisions: Decisions) -> None:
    store_token = """UPDATE leadership SET fence = %s
        WHERE id = 1 AND fence < %s"""
    check = "SELECT 1 FROM leadership WHERE id = 1 AND fence = %s FOR UPDATE"
    with lock as token:  # once for the whole term
        try:
            db.execute("BEGIN")
            db.execute(store_token, [token, token])
            if db.rowcount == 0:
                raise RuntimeError("there is a later leader, so step down")
            db.execute("COMMIT")  # from now on, earlier leaders are refused
            for write_decision in decisions:
                db.execute("BEGIN")
                db.execute(check, [token])
                if db.fetchone() is None:
                    raise RuntimeError(
                        "there is a later leader, so step down"
                    )
                write_decision(db)
                db.execute("COMMIT")  # step down after an error too
        finally:
            db.execute("ROLLBACK")  # does nothing after COMMIT
