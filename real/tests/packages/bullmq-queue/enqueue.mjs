import { Queue } from "bullmq";

const queue = new Queue("orders", { connection: { host: "localhost", port: 6379 } });
await queue.add("charge", { order: 1 });
await queue.close();
