import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RAtomicLong;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Adds one to the stock, one worker at a time. */
public class Unfenced {
    private static int exitCode = 0;

    public static void main(String[] args) {
        double seconds = args.length > 0 ? Double.parseDouble(args[0]) : 0.5;
        try {
            run(Math.round(seconds * 1000));
        } catch (Exception error) {
            fail("error", error);
        }
        System.exit(exitCode);
    }

    private static void run(long millis) throws Exception {
        Config config = new Config();
        config.useSingleServer().setAddress("redis://127.0.0.1:6379");
        RedissonClient redisson = Redisson.create(config);
        // Without a lease time, Redisson renews the lock for as long as this process is alive.
        RLock lock = redisson.getLock("lock:stock");
        if (!lock.tryLock(10, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the lock is still taken after ten minutes");
        }
        try {
            addOne(redisson.getAtomicLong("stock"), millis);
        } catch (Exception error) {
            fail("error", error);
        }
        try {
            lock.unlock();
        } catch (Exception error) {
            fail("release failed", error);
        }
        redisson.shutdown();
    }

    private static void addOne(RAtomicLong stock, long millis) throws InterruptedException {
        System.out.println("working");
        long count = stock.get();
        Thread.sleep(millis); // the actual work
        stock.set(count + 1);
        System.out.println("stock: " + (count + 1));
    }

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
