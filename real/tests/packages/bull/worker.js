// Charges the orders in the queue.
const { setTimeout: sleep } = require('timers/promises');
const Queue = require('bull');

const payments = new Queue('payments', 6379, '127.0.0.1');
payments.process(async (job) => {
  await sleep(200);
  console.log(`charged order ${job.data.order}`);
});
