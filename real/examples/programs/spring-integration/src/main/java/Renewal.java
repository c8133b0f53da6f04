import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Adds one to the stock, and lets the library renew the lock during the work. */
public class Renewal {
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
        LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", 6379);
        connections.start();
        RedisLockRegistry locks = new RedisLockRegistry(connections, "lock");
        locks.setIdleBetweenTries(Duration.ofMillis(200));
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        scheduler.initialize();
        locks.setRenewalTaskScheduler(scheduler);
        Lock lock = locks.obtain("stock");
        if (!lock.tryLock(10, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the lock is still taken after ten minutes");
        }
        try {
            addOne(new StringRedisTemplate(connections), millis);
        } catch (Exception error) {
            fail("error", error);
        }
        try {
            lock.unlock();
        } catch (Exception error) {
            fail("release failed", error);
        }
        locks.destroy();
        connections.destroy();
    }

    private static void addOne(StringRedisTemplate redis, long millis) throws InterruptedException {
        System.out.println("working");
        String stock = redis.opsForValue().get("stock");
        long count = stock == null ? 0 : Long.parseLong(stock);
        Thread.sleep(millis); // the actual work
        redis.opsForValue().set("stock", String.valueOf(count + 1));
        System.out.println("stock: " + (count + 1));
    }

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
