"""Leads for one term. Each decision checks the version that this leader wrote last."""

from interfaces import Cursor, Decisions, Lock


# printed from here
# Once: CREATE TABLE leadership (id int PRIMARY KEY, version bigint NOT NULL)
# Once: INSERT INTO leadership VALUES (1, 0)
def lead(db: Cursor, lock: Lock, decisions: Decisions) -> None:
    check = """UPDATE leadership SET version = version + 1
        WHERE id = 1 AND version = %s"""
    with lock:  # once for the whole term
        try:
            db.execute("BEGIN")
            db.execute("SELECT version FROM leadership WHERE id = 1")
            row = db.fetchone()
            if row is None:
                raise LookupError("the table `leadership` is empty")
            version = row[0]  # never read it again in this term
            db.execute("COMMIT")
            for write_decision in decisions:
                db.execute("BEGIN")
                db.execute(check, [version])
                if db.rowcount == 0:
                    raise RuntimeError(
                        "another leader has written, so step down"
                    )
                write_decision(db)
                db.execute("COMMIT")  # step down after an error too
                version += 1
        finally:
            db.execute("ROLLBACK")  # does nothing after COMMIT
