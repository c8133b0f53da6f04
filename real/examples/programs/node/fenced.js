// Add one to the stock, one worker at a time, even when a worker loses its lock without noticing.

import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import Redlock from "redlock";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const redlock = new Redlock([redis], { retryDelay: 200, retryCount: 3000 }); // wait for up to ten minutes

// Reads the stock, or changes it if there is a new value. Returns nothing if a newer token has been here.
// Reading registers the token, too: otherwise an older worker could still overwrite what a newer one has just read.
redis.defineCommand("accessStock", {
  numberOfKeys: 2,
  lua: `
    if tonumber(ARGV[1]) < tonumber(redis.call('GET', KEYS[2]) or 0) then return nil end
    redis.call('SET', KEYS[2], ARGV[1])
    if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
    return tonumber(redis.call('GET', KEYS[1]) or 0)`,
});

async function accessStock(token, ...newValue) {
  const value = await redis.accessStock("stock", "stock:newest-token", token, ...newValue);
  if (value === null) throw new Error("refused, because another worker has got the lock since");
  return value;
}

function fail(label, error) {
  console.log(`${label}: ${error.message.split("\n")[0]}`);
  process.exitCode = 1;
}

async function addOne() {
  console.log("working");
  const token = await redis.incr("stock:token");
  const stock = await accessStock(token);
  await sleep(work * 1000); // the actual work
  await accessStock(token, stock + 1);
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
