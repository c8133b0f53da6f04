"""Makes two writes in one transaction, whose unique key lets the job be repeated."""

from interfaces import Cursor, IntegrityError, Lock


# printed from here
# Once: CREATE TABLE jobs (id varchar(64) PRIMARY KEY)
def transfer(
    db: Cursor, lock: Lock, job_id: str, source: int, target: int, cents: int
) -> None:
    write = "UPDATE accounts SET balance = balance + %s WHERE id = %s"
    # A retry releases the lock, takes it again and reads again.
    for _ in range(5):
        with lock:
            try:
                db.execute("BEGIN")
                db.execute("SELECT 1 FROM jobs WHERE id = %s", [job_id])
                if db.fetchone() is not None:
                    return  # an earlier attempt has committed
                db.execute("INSERT INTO jobs (id) VALUES (%s)", [job_id])
                for account, change in [(source, -cents), (target, cents)]:
                    db.execute(write, [change, account])
                    if db.rowcount == 0:
                        raise LookupError("no such account")
                db.execute("COMMIT")
                return
            except IntegrityError:
                continue  # a duplicate key: another holder has done this job
            finally:
                # Undoes all writes; does nothing after COMMIT.
                db.execute("ROLLBACK")
    raise RuntimeError("gave up after 5 attempts")
