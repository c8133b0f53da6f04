import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.json.JSONObject;

/** Answers fencepost's lines of JSON, with one thread for each owner. */
final class Protocol {
    interface Handler {
        /** Returns false if the wait is over, or if the lock is no longer held. */
        boolean handle(String op, String lock, long ttlMs, long waitMs) throws InterruptedException;
    }

    private Protocol() {}

    /** Serves requests, and ends the program when the standard input ends. */
    static void serve(Handler handler) {
        Map<Integer, Executor> owners = new HashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        input.lines().map(JSONObject::new).forEach(request -> owners
                .computeIfAbsent(request.optInt("owner"), owner -> Executors.newSingleThreadExecutor())
                .execute(() -> System.out.println(answer(handler, request))));
        System.exit(0);
    }

    private static JSONObject answer(Handler handler, JSONObject request) {
        JSONObject answer = new JSONObject().put("id", request.getLong("id"));
        try {
            return answer.put("ok", handler.handle(request.getString("op"), request.getString("lock"),
                    request.optLong("ttl_ms"), request.optLong("wait_ms")));
        } catch (InterruptedException | RuntimeException error) {
            return answer.put("error", error.toString());
        }
    }
}
