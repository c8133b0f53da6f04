// Every instance runs a scheduler. The elected one queues a report each minute.
const { Queue, Scheduler } = require('node-resque');
const { scheduleJob } = require('node-schedule');

const connection = { host: '127.0.0.1', port: 6379 };

async function main() {
  const scheduler = new Scheduler({ connection });
  const queue = new Queue({ connection });
  await scheduler.connect();
  await queue.connect();
  await scheduler.start();

  scheduleJob('* * * * *', async (due) => {
    if (!scheduler.master) return;
    const minute = Math.floor(due / 60000);
    await queue.enqueue('reports', 'report', [minute]);
    console.log(`fired minute ${minute}`);
  });

  process.on('SIGTERM', async () => {
    await scheduler.end();
    process.exit(0);
  });
}

main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
