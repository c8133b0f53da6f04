import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;
import redis.clients.jedis.Jedis;

/** Adds one to the stock, one worker at a time. */
public class Unfenced {
    private static final String TABLE = """
            CREATE TABLE IF NOT EXISTS shedlock (
                name VARCHAR(64) NOT NULL PRIMARY KEY, lock_until TIMESTAMP(3) NOT NULL,
                locked_at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3), locked_by VARCHAR(255) NOT NULL)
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
        HikariDataSource database = new HikariDataSource();
        database.setJdbcUrl("jdbc:mariadb://127.0.0.1:3306/test?user=root&sslMode=disable");
        JdbcTemplate jdbc = new JdbcTemplate(database);
        jdbc.execute(TABLE);

        SimpleLock lock = waitForLock(new JdbcTemplateLockProvider(
                JdbcTemplateLockProvider.Configuration.builder().withJdbcTemplate(jdbc).usingDbTime().build()));
        try {
            addOne(new Jedis("127.0.0.1", 6379), millis);
        } catch (Exception error) {
            fail("error", error);
        }
        try {
            lock.unlock();
        } catch (Exception error) {
            fail("release failed", error);
        }
    }

    private static void addOne(Jedis redis, long millis) throws InterruptedException {
        System.out.println("working");
        String stock = redis.get("stock");
        long count = stock == null ? 0 : Long.parseLong(stock);
        Thread.sleep(millis); // the actual work
        redis.set("stock", String.valueOf(count + 1));
        System.out.println("stock: " + (count + 1));
    }

    /** ShedLock never waits: it skips a task whose lock is taken. This loop takes the place of the scheduler. */
    private static SimpleLock waitForLock(LockProvider locks) throws InterruptedException {
        for (int attempt = 0; attempt < 3000; attempt++) {
            Optional<SimpleLock> lock =
                    locks.lock(new LockConfiguration(Instant.now(), "stock", Duration.ofSeconds(30), Duration.ZERO));
            if (lock.isPresent()) {
                return lock.get();
            }
            Thread.sleep(200);
        }
        throw new IllegalStateException("the lock is still taken after ten minutes");
    }

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
