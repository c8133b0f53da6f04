import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import redis.clients.jedis.Jedis;

/** Adds one to the stock, one worker at a time. */
public class Unfenced {
    private static final String TABLE = """
            CREATE TABLE IF NOT EXISTS INT_LOCK (
                LOCK_KEY CHAR(36) NOT NULL, REGION VARCHAR(100) NOT NULL, CLIENT_ID CHAR(36),
                CREATED_DATE DATETIME(6) NOT NULL, EXPIRED_AFTER DATETIME(6) NOT NULL, PRIMARY KEY (LOCK_KEY, REGION))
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

        DefaultLockRepository repository = new DefaultLockRepository(database);
        repository.setTransactionManager(new JdbcTransactionManager(database));
        // In an application, Spring makes these two calls.
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();

        JdbcLockRegistry locks = new JdbcLockRegistry(repository);
        locks.setIdleBetweenTries(Duration.ofMillis(200));
        Lock lock = locks.obtain("stock");
        if (!lock.tryLock(10, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the lock is still taken after ten minutes");
        }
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

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
