import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.curator.retry.ExponentialBackoffRetry;
import redis.clients.jedis.Jedis;

/** Adds one to the stock, one worker at a time. */
public class Unfenced {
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
        InterProcessMutex lock = new InterProcessMutex(curator, "/locks/stock");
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
            addOne(new Jedis("127.0.0.1", 6379), millis);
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

    private static void addOne(Jedis redis, long millis) throws InterruptedException {
        System.out.println("working");
        String stock = redis.get("stock");
        long count = stock == null ? 0 : Long.parseLong(stock);
        Thread.sleep(millis); // the actual work
        if (lost.get()) {
            exitCode = 1;
            return;
        }
        redis.set("stock", String.valueOf(count + 1));
        System.out.println("stock: " + (count + 1));
    }

    private static void fail(String label, Exception error) {
        System.out.println(label + ": " + error.toString().replace('\n', ' '));
        exitCode = 1;
    }
}
