import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** A scheduled task: tries once a second until it has run once. The argument may ask for `safeUpdate`. */
public class Worker {
    public static void main(String[] args) throws Throwable {
        JedisConnectionFactory factory = new JedisConnectionFactory();
        factory.afterPropertiesSet();
        var data = new StringRedisTemplate(factory).opsForValue();
        boolean safeUpdate = args[0].endsWith("safeUpdate");
        LockProvider provider = new RedisLockProvider.Builder(factory).safeUpdate(safeUpdate).build();
        LockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider);
        for (int tick = 0; tick < 120; tick++) {
            var settings = new LockConfiguration(Instant.now(), "stock", Duration.ofSeconds(30), Duration.ZERO);
            boolean ran = executor.executeWithLock(() -> {
                String old = data.get("stock");
                Thread.sleep(5000);
                data.set("stock", "" + (old == null ? 1 : Integer.parseInt(old) + 1));
                return true;
            }, settings).wasExecuted();
            if (ran) System.exit(0);
            Thread.sleep(1000);
        }
        System.exit(1);
    }
}
