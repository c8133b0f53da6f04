// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import Warlock from "node-redis-warlock";
import { createClient } from "redis";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = createClient({ url: "redis://127.0.0.1:6379" });
redis.on("error", (error) => console.warn(`Redis client: ${error.message}`)); // node-redis requires a listener
const get = promisify(redis.get).bind(redis);
const set = promisify(redis.set).bind(redis);
const lock = promisify(Warlock(redis).optimistic);

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne() {
  console.log("working");
  const stock = Number(await get("stock"));
  await sleep(work * 1000); // the actual work
  await set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

let releasing = false;
try {
  const unlock = await lock("stock", 30_000, 3000, 200); // wait for up to ten minutes
  await addOne().catch((error) => fail("error", error));
  releasing = true;
  if ((await promisify(unlock)()) === 0) throw new Error("no key was deleted");
} catch (error) {
  fail(releasing ? "release failed" : "error", error);
} finally {
  redis.end(true);
}
