"""Commits each step together with a unique key, so that the next holder can finish the job."""

from interfaces import Cursor, IntegrityError, Lock


# printed from here
# Once: CREATE TABLE steps (job varchar(64), step int,
#       PRIMARY KEY (job, step))
def do_steps(
    db: Cursor, lock: Lock, job_id: str, source: int, target: int, cents: int
) -> None:
    write = "UPDATE accounts SET balance = balance + %s WHERE id = %s"
    # After an error or a crash, the next holder calls this for the same job.
    for _ in range(5):
        with lock:
            try:
                for step, account, change in [
                    (1, source, -cents),
                    (2, target, cents),
                ]:
                    key = [job_id, step]
                    db.execute("BEGIN")
                    db.execute(
                        "SELECT 1 FROM steps WHERE job = %s AND step = %s",
                        key,
                    )
                    if db.fetchone() is None:
                        db.execute(
                            "INSERT INTO steps (job, step) VALUES (%s, %s)",
                            key,
                        )
                        db.execute(write, [change, account])
                        if db.rowcount == 0:
                            raise LookupError("no such account")
                    db.execute("COMMIT")
                return
            except IntegrityError:
                continue  # a duplicate key: another holder has done this step
            finally:
                db.execute("ROLLBACK")  # does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
