// Add one to the stock, and renew the lock during the work.

import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import Warlock from "node-redis-warlock";
import { createClient } from "redis";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = createClient({ url: "redis://127.0.0.1:6379" });
redis.on("error", (error) => console.warn(`Redis client: ${error.message}`)); // node-redis requires a listener
const get = promisify(redis.get).bind(redis);
const set = promisify(redis.set).bind(redis);
const warlock = Warlock(redis);

// `touch` needs the id, which `lock` returns and `optimistic` does not.
const tryLock = () =>
  new Promise((resolve, reject) =>
    warlock.lock("stock", 30_000, (error, unlock, id) => (error ? reject(error) : resolve(unlock && { unlock, id }))),
  );

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne(id) {
  console.log("working");
  const stock = Number(await get("stock"));
  let left = work;
  for (; left > 15; left -= 15) {
    await sleep(15_000); // a step of the actual work
    if (!(await warlock.touch("stock", id, 30_000))) throw new Error("the lock was not renewed");
  }
  await sleep(left * 1000);
  await set("stock", stock + 1);
  console.log(`stock: ${stock + 1}`);
}

let releasing = false;
try {
  let lock;
  while (!(lock = await tryLock())) await sleep(200);
  const { unlock, id } = lock;
  await addOne(id).catch((error) => fail("error", error));
  releasing = true;
  if ((await promisify(unlock)()) === 0) throw new Error("no key was deleted");
} catch (error) {
  fail(releasing ? "release failed" : "error", error);
} finally {
  redis.end(true);
}
