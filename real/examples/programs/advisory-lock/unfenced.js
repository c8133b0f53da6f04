// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import advisoryLock from "advisory-lock";
import Redis from "ioredis";

const work = Number(process.argv[2] ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const mutex = advisoryLock.default("postgres://postgres@127.0.0.1:5432/postgres")("stock");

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

try {
  const timer = setTimeout(giveUp, 600_000);
  const unlock = await mutex.lock().finally(() => clearTimeout(timer));
  await addOne().catch((error) => fail("error", error));
  await unlock().catch((error) => fail("release failed", error));
} catch (error) {
  fail("error", error);
} finally {
  redis.disconnect();
}
