// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "redis";
import redisLock from "redis-lock";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = createClient({ url: "redis://127.0.0.1:6379" });
redis.on("error", (error) => console.warn(`Redis client: ${error.message}`)); // node-redis requires a listener
const lock = redisLock(redis, 200);

// The library itself would wait for ever.
function giveUp() {
  fail("error", new Error("the lock is still taken after ten minutes"));
  process.exit();
}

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
  const timer = setTimeout(giveUp, 600_000);
  const unlock = await lock("stock").finally(() => clearTimeout(timer));
  await addOne().catch((error) => fail("error", error));
  releasing = true;
  if ((await unlock()) === 0) throw new Error("no key was deleted");
} catch (error) {
  fail(releasing ? "release failed" : "error", error);
} finally {
  await redis.disconnect();
}
