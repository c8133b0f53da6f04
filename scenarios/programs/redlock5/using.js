// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import Redlock from "redlock";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const redlock = new Redlock([redis]);

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne(signal) {
  console.log("working");
  const stock = Number(await redis.get("stock"));
  await sleep(work * 1000); // the actual work
  if (signal.aborted) {
    process.exitCode = 1;
    return;
  }
  await redis.set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

let releasing = false;
try {
  // Waits for up to ten minutes, and extends the lock while the function runs.
  await redlock.using(["lock:stock"], 30_000, { retryCount: 3000 }, async (signal) => {
    signal.addEventListener("abort", () => console.log(`lock lost: ${signal.error.message}`));
    await addOne(signal).catch((error) => fail("error", error));
    releasing = true;
  });
} catch (error) {
  fail(releasing ? "release failed" : "error", error);
} finally {
  redis.disconnect();
}
