// The Mutex of redis-semaphore. The argument is the URL of Redis.

import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';
import { serve } from './protocol.js';

const redis = new Redis(process.argv[2]);

serve(async (name, lockTimeout, acquireTimeout, onLockLost) => {
  const mutex = new Mutex(redis, name, { lockTimeout, acquireTimeout, onLockLost });
  if (!(await mutex.tryAcquire())) return false;
  return {
    release: () => mutex.release().then(() => true),
    enter(waitMs) {
      const timeout = AbortSignal.timeout(waitMs);
      return mutex.tryAcquire(timeout).catch((error) => (timeout.aborted ? false : Promise.reject(error)));
    },
  };
});
