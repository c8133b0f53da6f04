// A job of 20 s under a mutex that renews itself. It gives up when the library says that the lock is lost.
const Redis = require('ioredis');
const { Mutex } = require('redis-semaphore');

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

async function main() {
  const redis = new Redis();
  let lost = false;
  const mutex = new Mutex(redis, 'stock', {
    acquireTimeout: 120000,
    retryInterval: 200,
    onLockLost: () => (lost = true),
  });
  await mutex.acquire();
  const stock = Number(await redis.get('stock'));
  for (let step = 0; step < 20 && !lost; step++) await sleep(1000);
  if (lost) throw new Error('lock lost');
  await redis.set('stock', stock + 1);
  await mutex.release();
  redis.disconnect();
}

main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
