const { Queue } = require('bullmq');

const queue = new Queue('videos', { connection: { host: 'localhost', port: 6379 } });
queue.add('encode', { video: 1, seconds: 100 }).then(() => queue.close());
