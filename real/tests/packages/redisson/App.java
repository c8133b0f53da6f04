import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/** Starts a new edition of a catalog under the write lock, and keeps only the read lock during the slow export. */
public class App {
    public static void main(String[] args) throws Exception {
        Config config = new Config().setCodec(StringCodec.INSTANCE);
        config.useSingleServer().setAddress("redis://127.0.0.1:6379");
        RedissonClient client = Redisson.create(config);
        try {
            var lock = client.getReadWriteLock("lock:catalog");
            var edition = client.getAtomicLong("edition");
            lock.writeLock().lock();
            try {
                edition.set(edition.get() + 1);
                lock.readLock().lock();
            } finally {
                lock.writeLock().unlock();
            }
            try {
                Thread.sleep(15_000);
                client.getSet("exports").add("edition " + edition.get());
            } finally {
                lock.readLock().unlock();
            }
        } finally {
            client.shutdown();
        }
    }
}
