import java.util.concurrent.locks.Lock;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** Adds one item to the stock, under a lock with the default settings. */
public class App {
    public static void main(String[] args) throws Exception {
        JedisConnectionFactory factory = new JedisConnectionFactory();
        factory.afterPropertiesSet();
        var data = new StringRedisTemplate(factory).opsForValue();
        Lock lock = new RedisLockRegistry(factory, "locks").obtain("stock");
        lock.lock();
        try {
            String old = data.get("stock");
            Thread.sleep(2000);
            data.set("stock", "" + (old == null ? 1 : Integer.parseInt(old) + 1));
        } finally {
            lock.unlock();
        }
        factory.destroy();
    }
}
