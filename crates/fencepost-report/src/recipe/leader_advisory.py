"""Leads for one term, and writes on the connection that holds a PostgreSQL advisory lock."""

from interfaces import Connect, Decisions


# printed from here
def lead(connect: Connect, decisions: Decisions) -> None:
    with connect() as db:  # close it, do not pool it: that ends the term
        db.execute("SELECT pg_advisory_lock(1)")  # waits until the last leader has gone
        db.execute("COMMIT")  # the lock belongs to the session, and stays
        for write_decision in decisions:
            db.execute("BEGIN")
            write_decision(db)  # only on this connection: step down if it breaks
            db.execute("COMMIT")
