import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.data.Stat;
import redis.clients.jedis.Jedis;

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

    private static final AtomicBoolean lost = new AtomicBoolean();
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
        CuratorFramework curator =
                CuratorFrameworkFactory.newClient("127.0.0.1:2181", new ExponentialBackoffRetry(1000, 3));
        curator.start();
        var lock = new InterProcessMutex(curator, "/locks/stock") {
            /** The zxid that created the node. Sequence numbers start again when the empty parent is removed. */
            long token() throws Exception {
                Stat stat = new Stat();
                curator.getData().storingStatIn(stat).forPath(getLockPath());
                return stat.getCzxid();
            }
        };
        if (!lock.acquire(10, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the lock is still taken after ten minutes");
        }
        ConnectionStateListener listener = (client, state) -> {
            if (!state.isConnected() && !lost.getAndSet(true)) {
                System.out.println("lock lost: the connection is " + state);
            }
        };
        curator.getConnectionStateListenable().addListener(listener);
        if (!curator.getZookeeperClient().isConnected()) { // in case it has just changed
            listener.stateChanged(curator, ConnectionState.SUSPENDED);
        }
        try {
            addOne(new Jedis("127.0.0.1", 6379), lock.token(), millis);
        } catch (Exception error) {
            fail("error", error);
        }
        try {
            curator.getConnectionStateListenable().removeListener(listener);
            lock.release();
        } catch (Exception error) {
            fail("release failed", error);
        }
        curator.close();
    }

    private static void addOne(Jedis redis, long token, long millis) throws InterruptedException {
        System.out.println("working");
        long count = accessStock(redis, token);
        Thread.sleep(millis); // the actual work
        if (lost.get()) {
            exitCode = 1;
            return;
        }
        accessStock(redis, token, count + 1);
        System.out.println("stock: " + (count + 1));
    }

    private static long accessStock(Jedis redis, Object... tokenAndValue) {
        List<String> arguments = Arrays.stream(tokenAndValue).map(String::valueOf).toList();
        Long count = (Long) redis.eval(SCRIPT, List.of("stock", "stock:newest-token"), arguments);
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
