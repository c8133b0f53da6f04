// Queues one payment.
const Queue = require('bull');

const payments = new Queue('payments', 6379, '127.0.0.1');
payments.add({ order: 1 }).then(() => process.exit(0));
