import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RFencedLock;
import org.redisson.api.RScript;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.LongCodec;
import org.redisson.config.Config;

/** Adds one to the stock, one worker at a time, even when a worker loses its lock without noticing. */
public class Fenced {
    /**
     * Reads the stock, or changes it if there is a new value. Returns nothing if a newer token has been here.
     * Reading registers the token, too: otherwise an older worker could still overwrite what a newer one has just read.
     */
    private static final String SCRIPT = """
            if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[2]) or 0) then return nil end
            redis.call('SET', KEYS[2], ARGV[1])
            if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
            return tonumber(redis.call('GET', KEYS[1]) or 0)
            """;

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
        RFencedLock lock = redisson.getFencedLock("lock:stock");
        Long token = lock.tryLockAndGetToken(10, TimeUnit.MINUTES);
        if (token == null) {
            throw new IllegalStateException("the lock is still taken after ten minutes");
        }
        try {
            addOne(redisson.getScript(LongCodec.INSTANCE), token, millis);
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

    private static void addOne(RScript redis, long token, long millis) throws InterruptedException {
        System.out.println("working");
        long count = accessStock(redis, token);
        Thread.sleep(millis); // the actual work
        accessStock(redis, token, count + 1);
        System.out.println("stock: " + (count + 1));
    }

    private static long accessStock(RScript redis, Object... tokenAndValue) {
        Long count = redis.eval(RScript.Mode.READ_WRITE, SCRIPT, RScript.ReturnType.LONG,
                List.of("stock", "stock:newest-token"), tokenAndValue);
        if (count == null) {
            throw new IllegalStateException("refused, because another worker has got the lock since");
        }
        return count;
    }

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
