import { setTimeout } from "node:timers/promises";
import Queue from "bee-queue";

const queue = new Queue("orders");
queue.on("error", console.error);
queue.process(async (job) => {
  console.log(`start order ${job.data.order}`);
  await setTimeout(2000);
  console.log(`charged order ${job.data.order}`);
});
queue.checkStalledJobs(5000);
process.on("SIGTERM", async () => {
  await queue.close();
  process.exit(0);
});
