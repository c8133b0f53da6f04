"""Leads for one term, and writes on the connection that holds a named MySQL lock."""

from interfaces import Connect, Decisions


# printed from here
def lead(connect: Connect, decisions: Decisions) -> None:
    with connect() as db:  # close it, do not pool it: that ends the term
        db.execute("SELECT GET_LOCK('leader', 10)")
        if db.fetchone() != (1,):
            raise RuntimeError("somebody else leads, so try again")
        db.execute("COMMIT")  # the lock belongs to the session, and stays
        for write_decision in decisions:
            db.execute("BEGIN")
            # Only on this connection: step down if it breaks.
            write_decision(db)
            db.execute("COMMIT")
