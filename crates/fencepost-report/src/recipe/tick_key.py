"""Runs a scheduled job at most once for each tick, with a unique key in its transaction."""

from interfaces import Cursor, IntegrityError, Lock, Writes


# printed from here
# Once: CREATE TABLE ticks (job varchar(64), tick bigint,
#       PRIMARY KEY (job, tick))
def run_tick(
    db: Cursor, lock: Lock, job: str, tick: int, work: Writes
) -> None:
    # `tick` is the time for which the run was scheduled, not the time on this
    # machine's clock.
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            try:
                db.execute("BEGIN")
                db.execute(
                    "SELECT 1 FROM ticks WHERE job = %s AND tick = %s",
                    [job, tick],
                )
                if db.fetchone() is None:
                    db.execute(
                        "INSERT INTO ticks (job, tick) VALUES (%s, %s)",
                        [job, tick],
                    )
                    work(db)  # in the same transaction as the key
                db.execute("COMMIT")
                return
            except IntegrityError:
                continue  # a duplicate key: another holder has run this tick
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
