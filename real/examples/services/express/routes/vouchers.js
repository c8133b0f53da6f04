// Vouchers, in Redis.
import { randomUUID } from 'node:crypto';
import { Router } from 'express';
import { redis } from '../stores.js';

export const vouchers = Router();

const LOCK = 'lock:vouchers';
const LEASE_SECONDS = 10;

const RELEASE = `
  if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
  return 0`;

const CLAIM = `
  if tonumber(redis.call('get', KEYS[1])) < 1 then return 0 end
  redis.call('decr', KEYS[1])
  redis.call('rpush', KEYS[2], ARGV[1])
  return 1`;

// Correct handlers

vouchers.post('/vouchers/lua/:guest', async (request, response) => {
  const claimed = await redis.eval(CLAIM, 2, 'vouchers:left', 'vouchers:holders', request.params.guest);
  response.sendStatus(claimed ? 201 : 409);
});

vouchers.post('/vouchers/set-add/:guest', async (request, response) => {
  const { guest } = request.params;
  if (!(await redis.sadd('raffle:guests', guest))) return void response.sendStatus(409);
  await redis.xadd('raffle:entries', '*', 'guest', guest);
  response.sendStatus(201);
});

vouchers.post('/vouchers/token-lock', async (_request, response) => {
  const token = randomUUID();
  if (!(await redis.set(LOCK, token, 'EX', LEASE_SECONDS, 'NX'))) return void response.sendStatus(409);
  try {
    await redis.incrby('vouchers:left', 10);
  } finally {
    await redis.eval(RELEASE, 1, LOCK, token);
  }
  response.sendStatus(200);
});

// Broken handlers

// A copy whose lease has run out deletes the next holder's lock.
vouchers.post('/vouchers/plain-delete', async (_request, response) => {
  if (!(await redis.set(LOCK, randomUUID(), 'EX', LEASE_SECONDS, 'NX'))) return void response.sendStatus(409);
  try {
    await redis.incrby('vouchers:left', 10);
  } finally {
    await redis.del(LOCK);
  }
  response.sendStatus(200);
});

// If this copy dies between the two commands, the lock never expires.
vouchers.post('/vouchers/setnx-then-expire', async (_request, response) => {
  const token = randomUUID();
  if (!(await redis.setnx(LOCK, token))) return void response.sendStatus(409);
  await redis.expire(LOCK, LEASE_SECONDS);
  try {
    await redis.incrby('vouchers:left', 10);
  } finally {
    await redis.eval(RELEASE, 1, LOCK, token);
  }
  response.sendStatus(200);
});
