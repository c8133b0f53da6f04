// A client for fencepost. Put your own library into `acquire` and `release`.
//
// Standard output is for answers only. If the library reports that a lock is gone or was renewed,
// print {"lost": name} or {"renewed": name, "valid_ms": 9000} at any time.

import { randomUUID } from "node:crypto";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {{ ok: boolean, token?: number, valid_ms?: number }} Answer */

const hosts = process.argv[2].split(",");
const deleteOwn = `"return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0"`;
/** @type {Map<string, string>} */
const held = new Map();

/** @type {(command: string) => Promise<string>} */
const redis = (command) =>
  new Promise((resolve, reject) => {
    const socket = connect(6379, hosts[0]);
    socket.setTimeout(500, () => socket.destroy(new Error("timed out")));
    socket.on("error", reject).on("close", () => reject(new Error("closed")));
    socket.on("data", (reply) => {
      resolve(reply.toString().trim());
      socket.destroy();
    });
    socket.write(`${command}\r\n`);
  });

/**
 * A grant may have a `token`. `valid_ms` says for how long from now it can be relied on.
 * @type {(name: string, ttlMs: number, waitMs: number) => Promise<Answer>}
 */
const acquire = async (name, ttlMs, waitMs) => {
  const value = randomUUID();
  for (const until = performance.now() + waitMs; performance.now() < until; await sleep(50)) {
    const asked = performance.now();
    if ((await redis(`SET ${name} ${value} NX PX ${ttlMs}`)) === "+OK") {
      held.set(name, value);
      return { ok: true, valid_ms: ttlMs - (performance.now() - asked) };
    }
  }
  return { ok: false };
};

/** @type {(name: string) => Promise<Answer>} */
const release = async (name) => ({ ok: (await redis(`EVAL ${deleteOwn} 1 ${name} ${held.get(name)}`)) === ":1" });

for await (const line of createInterface({ input: process.stdin })) {
  const { id, op, lock, ttl_ms, wait_ms } = JSON.parse(line);
  const work = op === "acquire" ? acquire(lock, ttl_ms, wait_ms) : release(lock);
  const answer = await work.catch((error) => ({ error: String(error) }));
  console.log(JSON.stringify({ id, ...answer }));
}
