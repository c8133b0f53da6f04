package bank;

import static java.util.concurrent.TimeUnit.SECONDS;

import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Deposits 100 cents, in many ways. {@code cases.toml} says which are correct. */
@RestController
@RequestMapping("/accounts/{id}")
public class Accounts {
    private static final int DEPOSIT = 100;

    private final JdbcTemplate db;
    private final RedissonClient redisson;
    private final TransactionTemplate readCommitted;
    private final TransactionTemplate repeatableRead;

    private record Account(int cents, int version) {}

    Accounts(JdbcTemplate db, RedissonClient redisson, PlatformTransactionManager transactions) {
        this.db = db;
        this.redisson = redisson;
        readCommitted = new TransactionTemplate(transactions);
        repeatableRead = new TransactionTemplate(transactions);
        repeatableRead.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    }

    // Correct handlers

    @PostMapping("/for-update")
    @Transactional
    public void forUpdate(@PathVariable int id) {
        deposit(id, readForUpdate(id));
    }

    /** The Redis lock ends too early, but the row stays locked until the commit. */
    @PostMapping("/lock-and-for-update")
    @Transactional
    public void lockAndForUpdate(@PathVariable int id) throws InterruptedException {
        locked(id, () -> deposit(id, readForUpdate(id)));
    }

    @PostMapping("/optimistic")
    @Transactional
    public void optimistic(@PathVariable int id) {
        Account account = read(id);
        String update = "update accounts set cents = ?, version = version + 1 where id = ? and version = ?";
        if (db.update(update, account.cents() + DEPOSIT, id, account.version()) == 0) {
            throw new ResponseStatusException(HttpStatus.CONFLICT);
        }
        addEntry(id, null);
    }

    /** At this isolation level, PostgreSQL refuses to update a row that has changed since the read. */
    @PostMapping("/repeatable-read")
    public void repeatableReadWithRetry(@PathVariable int id) {
        for (int attempt = 1; ; attempt++) {
            try {
                repeatableRead.executeWithoutResult(status -> deposit(id, read(id)));
                return;
            } catch (ConcurrencyFailureException conflict) {
                if (attempt == 5) {
                    throw conflict;
                }
            }
        }
    }

    /** The second deposit with the same reference fails, and its update is rolled back. */
    @PostMapping("/unique-reference/{reference}")
    @Transactional
    public void uniqueReference(@PathVariable int id, @PathVariable String reference) {
        db.update("update accounts set cents = cents + ? where id = ?", DEPOSIT, id);
        addEntry(id, reference);
    }

    // Broken handlers

    /** {@code synchronized} keeps out the threads of this copy only. */
    @PostMapping("/synchronized")
    public synchronized void synchronizedOnly(@PathVariable int id) {
        readCommitted.executeWithoutResult(status -> deposit(id, read(id)));
    }

    /** Spring commits after the method has released the lock. */
    @PostMapping("/release-before-commit")
    @Transactional
    public void releaseBeforeCommit(@PathVariable int id) throws InterruptedException {
        locked(id, () -> deposit(id, read(id)));
    }

    /** {@code tryLock} returns false if the lock is taken, and throws nothing. */
    @PostMapping("/try-lock-unchecked")
    public void tryLockUnchecked(@PathVariable int id) {
        RLock lock = redisson.getLock("lock:account:" + id);
        lock.tryLock();
        try {
            readCommitted.executeWithoutResult(status -> deposit(id, read(id)));
        } finally {
            release(lock);
        }
    }

    /** A copy that pauses for longer than the lease overwrites the next holder's deposit. */
    @PostMapping("/unfenced")
    public void unfenced(@PathVariable int id) throws InterruptedException {
        locked(id, () -> readCommitted.executeWithoutResult(status -> deposit(id, read(id))));
    }

    @ExceptionHandler(DuplicateKeyException.class)
    @ResponseStatus(HttpStatus.CONFLICT)
    public String alreadyBooked() {
        return "already booked";
    }

    /** Runs the work under a lock with a lease of 10 s. Answers 409 if the lock stays taken for 15 s. */
    private void locked(int id, Runnable work) throws InterruptedException {
        RLock lock = redisson.getLock("lock:account:" + id);
        if (!lock.tryLock(15, 10, SECONDS)) {
            throw new ResponseStatusException(HttpStatus.CONFLICT);
        }
        try {
            work.run();
        } finally {
            release(lock);
        }
    }

    private static void release(RLock lock) {
        if (lock.isHeldByCurrentThread()) {
            lock.unlock();
        }
    }

    private Account read(int id) {
        return select("select cents, version from accounts where id = ?", id);
    }

    private Account readForUpdate(int id) {
        return select("select cents, version from accounts where id = ? for update", id);
    }

    private Account select(String query, int id) {
        return db.queryForObject(query, (row, number) -> new Account(row.getInt(1), row.getInt(2)), id);
    }

    private void deposit(int id, Account account) {
        db.update("update accounts set cents = ? where id = ?", account.cents() + DEPOSIT, id);
        addEntry(id, null);
    }

    private void addEntry(int id, String reference) {
        db.update("insert into entries (account, cents, reference) values (?, ?, ?)", id, DEPOSIT, reference);
    }
}
