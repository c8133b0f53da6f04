package patterns;

import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RReadWriteLock;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Works under a semaphore with one permit, or under a read-write lock.
 * Arguments: `semaphore`, `expirable`, `read` or `write`, and the seconds of work.
 */
public class Shared {
    private static final long PATIENCE = 100;
    private static final long LEASE = 30;

    public static void main(String[] args) {
        Config config = new Config();
        config.useSingleServer().setAddress("redis://127.0.0.1:6379")
            .setConnectionMinimumIdleSize(1);
        try {
            RedissonClient redisson = Redisson.create(config);
            Runnable release = acquire(redisson, args[0]);
            System.out.println("entered");
            for (int second = 0; second < Integer.parseInt(args[1]); second++) {
                redisson.getAtomicLong("stock").get();
                TimeUnit.SECONDS.sleep(1);
            }
            System.out.println("left");
            release.run();
        } catch (Exception error) {
            System.out.println("error: " + error.toString().replace('\n', ' '));
            System.exit(1);
        }
        System.exit(0);
    }

    /** Returns the code that releases. */
    private static Runnable acquire(RedissonClient redisson, String kind) throws InterruptedException {
        if (kind.equals("semaphore")) {
            RSemaphore pool = redisson.getSemaphore("pool");
            pool.trySetPermits(1);
            require(pool.tryAcquire(PATIENCE, TimeUnit.SECONDS));
            return () -> {
                pool.release();
                System.out.println("free permits: " + pool.availablePermits());
            };
        }
        if (kind.equals("expirable")) {
            RPermitExpirableSemaphore pool = redisson.getPermitExpirableSemaphore("pool");
            pool.trySetPermits(1);
            String permit = pool.tryAcquire(PATIENCE, LEASE, TimeUnit.SECONDS);
            require(permit != null);
            return () -> pool.release(permit);
        }
        RReadWriteLock both = redisson.getReadWriteLock("report");
        RLock lock = kind.equals("read") ? both.readLock() : both.writeLock();
        require(lock.tryLock(PATIENCE, TimeUnit.SECONDS));
        return lock::unlock;
    }

    private static void require(boolean granted) {
        if (!granted) {
            throw new IllegalStateException("gave up waiting");
        }
    }
}
