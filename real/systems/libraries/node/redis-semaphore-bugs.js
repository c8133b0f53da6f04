// Shows two holders of a redis-semaphore Mutex without fencepost. The argument is the Unix socket of Redis.

import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';

/**
 * @param {boolean} wayRound
 * @returns {Promise<boolean>}
 */
async function hasTwoHolders(wayRound) {
  const [path, name, lockTimeout] = [process.argv[2], `orders-${wayRound}`, 4000];
  const redis = new Redis({ path, socketTimeout: wayRound ? lockTimeout / 10 : undefined });
  const work = new AbortController();
  const first = new Mutex(redis, name, { lockTimeout, onLockLost: () => work.abort() });
  if (wayRound) redis.on('close', () => work.abort());
  await first.acquire();
  // Corked sockets send nothing, as in a partition.
  redis.on('connect', () => redis.stream.cork()).on('error', () => {});
  redis.stream.cork();
  await new Mutex(new Redis({ path }), name, { lockTimeout }).acquire();
  if (work.signal.aborted) return false;
  await sleep(3 * lockTimeout);
  return first.isAcquired && !work.signal.aborted;
}

const [usual, careful] = [await hasTwoHolders(false), await hasTwoHolders(true)];
console.log(`two holders for three leases: ${usual}; with the way round: ${careful}`);
process.exit(usual && !careful ? 0 : 1);
