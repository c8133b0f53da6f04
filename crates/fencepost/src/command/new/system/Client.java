import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A client for fencepost. Put your own library into acquire and release.
 *
 * <p>Standard output is for answers only. If the library reports that a lock is gone or was renewed,
 * print {"lost": name} or {"renewed": name, "valid_ms": 9000} at any time.
 */
public final class Client {
    private static final String DELETE_OWN =
            "\"return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0\"";
    /** A request is a flat object of numbers and plain words. */
    private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":\"?([^\",}]*)");

    private static final Map<String, UUID> HELD = new HashMap<>();
    private static String[] hosts;

    private Client() {}

    private static String redis(String command) throws IOException {
        try (Socket socket = new Socket(hosts[0], 6379)) {
            socket.setSoTimeout(500);
            socket.getOutputStream().write((command + "\r\n").getBytes(StandardCharsets.UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8)).readLine();
        }
    }

    private static long millis() {
        return System.nanoTime() / 1_000_000;
    }

    /** A grant may have a "token". "valid_ms" says for how long from now it can be relied on. */
    private static String acquire(String name, long ttlMs, long waitMs) throws IOException, InterruptedException {
        UUID value = UUID.randomUUID();
        for (long until = millis() + waitMs; millis() < until; Thread.sleep(50)) {
            long asked = millis();
            if ("+OK".equals(redis("SET " + name + " " + value + " NX PX " + ttlMs))) {
                HELD.put(name, value);
                return "\"ok\": true, \"valid_ms\": " + (ttlMs - (millis() - asked) - 1);
            }
        }
        return "\"ok\": false";
    }

    private static String release(String name) throws IOException {
        return "\"ok\": " + ":1".equals(redis("EVAL " + DELETE_OWN + " 1 " + name + " " + HELD.remove(name)));
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        hosts = arguments[0].split(",");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Map<String, String> request = new HashMap<>();
            for (Matcher field = FIELD.matcher(line); field.find(); ) {
                request.put(field.group(1), field.group(2));
            }
            String lock = request.get("lock");
            String answer;
            try {
                answer = request.get("op").equals("acquire")
                        ? acquire(lock, Long.parseLong(request.get("ttl_ms")), Long.parseLong(request.get("wait_ms")))
                        : release(lock);
            } catch (IOException error) { // The errors that your library throws if the servers are away.
                answer = "\"error\": \"" + error.getClass().getSimpleName() + "\"";
            }
            System.out.println("{\"id\": " + request.get("id") + ", " + answer + "}");
        }
    }
}
