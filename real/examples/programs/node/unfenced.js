// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import Redlock from "redlock";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const redlock = new Redlock([redis], { retryDelay: 200, retryCount: 3000 }); // wait for up to ten minutes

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

try {
  const lock = await redlock.lock("lock:stock", 30_000);
  await addOne().catch((error) => fail("error", error));
  await lock.unlock().catch((error) => fail("release failed", error));
} catch (error) {
  fail("error", error);
} finally {
  redis.disconnect();
}
