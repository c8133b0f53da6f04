import Queue from "bee-queue";

const queue = new Queue("orders", { isWorker: false });
await queue.createJob({ order: 1 }).save();
await queue.close();
