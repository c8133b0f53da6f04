// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import { NestFactory } from "@nestjs/core";
import { MurLockModule, MurLockService } from "murlock";
import { createClient } from "redis";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = createClient({ url: "redis://127.0.0.1:6379" });
redis.on("error", (error) => console.warn(`Redis client: ${error.message}`)); // node-redis requires a listener
const app = await NestFactory.createApplicationContext(
  MurLockModule.forRoot({
    redisOptions: { url: "redis://127.0.0.1:6379" },
    wait: 200,
    maxAttempts: 3000, // wait for up to ten minutes
    logLevel: "error",
  }),
  { logger: false },
);

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne() {
  console.log("working");
  const stock = Number(await redis.get("stock"));
  await sleep(work * 1000); // the actual work
  await redis.set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

let releasing = false;
try {
  await redis.connect();
  // The decorator `@MurLock` calls the same method.
  await app.get(MurLockService).runWithLock("lock:stock", 30_000, 200, async () => {
    await addOne().catch((error) => fail("error", error));
    releasing = true;
  });
} catch (error) {
  fail(releasing ? "release failed" : "error", error);
} finally {
  await redis.disconnect();
  await app.close();
}
