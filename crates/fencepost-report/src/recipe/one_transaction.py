"""Makes two writes in one transaction, each with a version check."""

from interfaces import Cursor, Lock


# printed from here
# Once: ALTER TABLE accounts ADD version bigint NOT NULL DEFAULT 0
def transfer(db: Cursor, lock: Lock, source: int, target: int, amount: int) -> None:
    read = "SELECT balance, version FROM accounts WHERE id = %s"
    write = "UPDATE accounts SET balance = %s, version = %s WHERE id = %s AND version = %s"
    for _ in range(5):  # a retry releases the lock, takes it again and reads again
        with lock:
            try:
                db.execute("BEGIN")
                written = 0
                for account, change in [(source, -amount), (target, amount)]:
                    db.execute(read, [account])
                    row = db.fetchone()
                    if row is None:
                        raise LookupError("no such account")
                    balance, version = row
                    db.execute(write, [balance + change, version + 1, account, version])
                    written += db.rowcount
                if written == 2:  # fewer if somebody else has written
                    db.execute("COMMIT")  # do not retry if this fails: it may have committed
                    return
            finally:
                db.execute("ROLLBACK")  # undoes both writes; does nothing after COMMIT
    raise RuntimeError("gave up after 5 attempts")
