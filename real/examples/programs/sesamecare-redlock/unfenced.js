// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import { Redlock } from "@sesamecare-oss/redlock";
import Redis from "ioredis";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const redlock = new Redlock([redis]);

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

// The default `retryCount` gives up after 2 s, so the program waits in its own loop, for about ten minutes.
async function acquire() {
  for (let round = 1; ; round++) {
    try {
      return await redlock.acquire(["lock:stock"], 30_000);
    } catch (error) {
      if (round === 300) throw error;
    }
  }
}

try {
  const lock = await acquire();
  await addOne().catch((error) => fail("error", error));
  await lock.release().catch((error) => fail("release failed", error));
} catch (error) {
  fail("error", error);
} finally {
  redis.disconnect();
}
