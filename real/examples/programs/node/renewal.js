// Add one to the stock, and renew the lock during the work.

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

async function addOne(lock) {
  console.log("working");
  const stock = Number(await redis.get("stock"));
  let left = work;
  for (; left > 15; left -= 15) {
    await sleep(15_000); // a step of the actual work
    await lock.extend(30_000);
  }
  await sleep(left * 1000);
  await redis.set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

try {
  const lock = await redlock.lock("lock:stock", 30_000);
  await addOne(lock).catch((error) => fail("error", error));
  await lock.unlock().catch((error) => fail("release failed", error));
} catch (error) {
  fail("error", error);
} finally {
  redis.disconnect();
}
