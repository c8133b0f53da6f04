// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import { Mutex } from "redis-semaphore";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
let lost = false;
const mutex = new Mutex(redis, "stock", {
  acquireTimeout: 600_000,
  retryInterval: 200,
  onLockLost(error) {
    lost = true;
    console.log(`lock lost: ${error.message}`);
  },
});

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne() {
  console.log("working");
  const stock = Number(await redis.get("stock"));
  await sleep(work * 1000); // the actual work
  if (lost) {
    process.exitCode = 1;
    return;
  }
  await redis.set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

try {
  await mutex.acquire();
  await addOne().catch((error) => fail("error", error));
  await mutex.release().catch((error) => fail("release failed", error));
} catch (error) {
  fail("error", error);
} finally {
  redis.disconnect();
}
