const { Worker } = require('bullmq');

const worker = new Worker('videos', async (job) => {
  console.log(`encoding video ${job.data.video}`);
  await new Promise((done) => setTimeout(done, job.data.seconds * 1000));
  console.log(`published video ${job.data.video}`);
}, { connection: { host: 'localhost', port: 6379 } });
worker.on('error', (error) => console.error(error.message));
process.on('SIGTERM', () => worker.close().then(() => process.exit(0)));
