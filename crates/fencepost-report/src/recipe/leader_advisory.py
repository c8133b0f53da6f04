"""Leads for one term, and writes on the connection that holds a PostgreSQL advisory lock."""

from interfaces import Connect, Decisions


# printed from here
def lead(connect: Connect, decisions: Decisions) -> None:
    with connect() as db:  # close it, do not pool it: that ends the term
        # Waits until the last leader has gone.
        db.execute("SELECT pg_advisory_lock(1)")
        db.execute("COMMIT")  # the lock belongs to the session, and stays
        for write_decision in decisions:
            db.execute("BEGIN")
            # Only on this connection: step down if it breaks.
            write_decision(db)
            db.execute("COMMIT")
