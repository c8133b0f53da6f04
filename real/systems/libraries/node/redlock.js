// The Redlock of node-redlock, without `using`. The argument is the URL of Redis.

import { Redis } from 'ioredis';
import Redlock, { ExecutionError, ResourceLockedError } from 'redlock';
import { serve } from './protocol.js';

const redlock = new Redlock([new Redis(process.argv[2])]);

/**
 * Returns false if the last attempt was refused, and throws any other error.
 * @param {unknown} error
 * @returns {Promise<false>}
 */
async function refused(error) {
  if (!(error instanceof ExecutionError)) throw error;
  for (const cause of (await error.attempts.at(-1))?.votesAgainst.values() ?? []) {
    if (!(cause instanceof ResourceLockedError)) throw cause;
  }
  return false;
}

/**
 * @param {import('redlock').Lock} lock
 * @returns {import('./protocol.js').Grant}
 */
function grant(lock) {
  return {
    validMs: () => lock.expiration - Date.now(),
    release: () => lock.release().then(() => true, refused),
    async extend(ttlMs) {
      const extended = await lock.extend(ttlMs).catch(refused);
      lock = extended || lock;
      return Boolean(extended);
    },
  };
}

// The library counts attempts and has no time-out, so the last call gets only the retries that fit into the wait.
serve(async (name, ttlMs, waitMs) => {
  const until = performance.now() + waitMs;
  for (let left = waitMs; left > 0; left = until - performance.now()) {
    const retryCount = Math.min(redlock.settings.retryCount, Math.ceil(left / redlock.settings.retryDelay));
    const lock = await redlock.acquire([name], ttlMs, { retryCount }).catch(refused);
    if (lock) return grant(lock);
  }
  return false;
});
