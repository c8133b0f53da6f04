// Answers fencepost's lines of JSON for the Node adapters.

import { createInterface } from 'node:readline';

/**
 * A lock that an owner holds. Its calls return false if the library refuses them.
 * @typedef {object} Grant
 * @property {() => Promise<boolean>} release
 * @property {(ttlMs: number) => Promise<boolean>} [extend]
 * @property {(waitMs: number) => Promise<boolean>} [enter] A second acquire by the holder.
 * @property {() => number} [validMs] The rest of the lease, if the library tells it.
 */

/**
 * Takes a lock. Returns false if the wait is over.
 * @typedef {(name: string, ttlMs: number, waitMs: number, onLost: () => void) => Promise<Grant | false>} Acquire
 */

/** @type {Map<string, Grant>} */
const grants = new Map();

/** @param {object} message */
function say(message) {
  console.log(JSON.stringify(message));
}

/**
 * @param {Acquire} acquire
 * @param {{ op: string, owner?: number, lock: string, ttl_ms: number, wait_ms: number }} request
 * @returns {Promise<{ ok: boolean, valid_ms?: number }>}
 */
async function answer(acquire, { op, owner, lock, ttl_ms, wait_ms }) {
  const key = `${owner} ${lock}`;
  const held = grants.get(key);
  if (op === 'acquire') {
    const grant = await acquire(lock, ttl_ms, wait_ms, () => {
      if (grants.get(key) === grant) say({ lost: lock, owner });
    });
    if (!grant) return { ok: false };
    grants.set(key, grant);
    return { ok: true, valid_ms: grant.validMs?.() };
  }
  if (op === 'extend' && held?.extend) {
    return (await held.extend(ttl_ms)) ? { ok: true, valid_ms: held.validMs?.() } : { ok: false };
  }
  if (op === 'enter' && held?.enter) return { ok: await held.enter(wait_ms) };
  if (op === 'release' && held) {
    grants.delete(key);
    return { ok: await held.release() };
  }
  throw new Error(`unsupported request: ${op}`);
}

/**
 * Serves requests, and ends the program when the standard input ends.
 * @param {Acquire} acquire
 */
export function serve(acquire) {
  createInterface({ input: process.stdin })
    .on('line', async (line) => {
      const request = JSON.parse(line);
      const result = await answer(acquire, request).catch((error) => ({ error: String(error) }));
      say({ id: request.id, ...result });
    })
    .on('close', () => process.exit());
}
