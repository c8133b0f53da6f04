import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** The RLock of Redisson, with its watchdog. The argument is the URL of Redis. */
final class RedissonAdapter {
    private static RedissonClient client;

    private RedissonAdapter() {}

    /** Creates the client at its first use, because that fails while Redis is down. */
    private static synchronized RedissonClient connect(String url, long ttlMs) {
        if (client == null) {
            Config config = new Config().setLockWatchdogTimeout(ttlMs);
            config.useSingleServer().setAddress(url);
            client = Redisson.create(config);
        }
        return client;
    }

    private static boolean unlock(RLock lock) {
        try {
            lock.unlock();
            return true;
        } catch (IllegalMonitorStateException notHeld) {
            return false;
        }
    }

    public static void main(String[] args) {
        Protocol.serve((op, name, ttlMs, waitMs) -> {
            // The lock belongs to the thread, so all its objects are equivalent.
            RLock lock = connect(args[0], ttlMs).getLock(name);
            return switch (op) {
                case "acquire", "enter" -> lock.tryLock(waitMs, TimeUnit.MILLISECONDS);
                case "release", "leave" -> unlock(lock);
                default -> throw new UnsupportedOperationException(op);
            };
        });
    }
}
