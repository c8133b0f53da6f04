import { setTimeout } from "node:timers/promises";
import { Worker } from "bullmq";

async function charge(job) {
  console.log(`start order ${job.data.order}`);
  await setTimeout(2000);
  console.log(`charged order ${job.data.order}`);
}

const worker = new Worker("orders", charge, { connection: { host: "localhost", port: 6379 } });
worker.on("error", console.error);
process.on("SIGTERM", async () => {
  await worker.close();
  process.exit(0);
});
