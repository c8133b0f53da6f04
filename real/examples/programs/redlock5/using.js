// Add one to the stock, one worker at a time.

import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import Redlock from "redlock";

const work = Number(process.argv.slice(2).find((word) => !word.startsWith("--")) ?? 0.5); // in seconds
const redis = new Redis({ host: "127.0.0.1", port: 6379 });
const redlock = new Redlock([redis], process.argv.includes("--retry-for-ever") ? { retryCount: -1 } : {});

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

let stage = "waiting";
async function underLock(signal) {
  stage = "working";
  signal.addEventListener("abort", () => console.log(`lock lost: ${signal.error.message}`));
  await addOne(signal).catch((error) => fail("error", error));
  stage = "releasing";
}

try {
  // `retryCount` also applies to renewals, so the program waits in its own loop, for about ten minutes.
  for (let round = 1; stage === "waiting"; round++) {
    await redlock.using(["lock:stock"], 30_000, underLock).catch((error) => {
      if (stage !== "waiting" || round === 300) throw error;
    });
  }
} catch (error) {
  fail(stage === "releasing" ? "release failed" : "error", error);
} finally {
  redis.disconnect();
}
