// The front desk: guest lists, and the payment provider's events about deposits.
import { Router } from 'express';
import pg from 'pg';
import { redis } from '../stores.js';
import { transaction } from './bookings.js';

export const desk = Router();

const STATUSES = ['created', 'authorized', 'captured'];
const SELECT_DEPOSIT = 'select status, history from deposits where id = $1';

/** @typedef {{ status: string, history: object[] }} Deposit */

/**
 * Makes a handler that records an event once. Events come in any order, but the status never goes back.
 * @param {(client: pg.PoolClient, id: string) => Promise<Deposit>} lockDeposit
 * @returns {import('express').RequestHandler<{ id: string, event: string, status: string }>}
 */
function webhook(lockDeposit) {
  return async (request, response) => {
    const { id, event, status } = request.params;
    const isNew = await transaction(async (client) => {
      const added = await client.query('insert into webhook_events values ($1) on conflict do nothing', [event]);
      if (!added.rowCount) return false;
      const deposit = await lockDeposit(client, id);
      const latest = STATUSES.indexOf(status) > STATUSES.indexOf(deposit.status) ? status : deposit.status;
      const history = JSON.stringify([...deposit.history, { event, status, at: new Date() }]);
      await client.query('update deposits set status = $2, history = $3 where id = $1', [id, latest, history]);
      return true;
    });
    response.json({ received: true });
    // The provider does not have to wait for the queue, whose consumer reads the deposit again.
    if (isNew) redis.rpush('queue:deposits', JSON.stringify({ id, event, at: Date.now() })).catch(console.error);
  };
}

// Correct handlers

// A bad or known address does not stop the import. The addresses are sorted, so two imports cannot deadlock.
desk.post('/guests/import', async (request, response) => {
  const emails = String(request.query.emails).toLowerCase().split(',').sort();
  const result = await transaction(async (client) => {
    /** @type {string[]} */
    const skipped = [];
    for (const email of emails) {
      await client.query('savepoint guest');
      try {
        await client.query('insert into guests (email) values ($1)', [email]);
      } catch (error) {
        // Class 23 holds the violations of constraints.
        if (!(error instanceof pg.DatabaseError && error.code?.startsWith('23'))) throw error;
        await client.query('rollback to savepoint guest');
        skipped.push(email);
      }
      await client.query('release savepoint guest');
    }
    const report = { added: emails.length - skipped.length, skipped, finishedAt: new Date() };
    return (await client.query('insert into imports (report) values ($1) returning *', [report])).rows[0];
  });
  response.status(201).json(result);
});

// Broken handlers

// Every order is right, but a stop after the commit loses the job for the queue.
desk.post(
  '/deposits/:id/events/:event/:status',
  webhook(async (client, id) => (await client.query(`${SELECT_DEPOSIT} for update`, [id])).rows[0]),
);

// The deposit may change while this copy waits for the lock, and then an event is lost from the history.
desk.post(
  '/deposits/:id/early-events/:event/:status',
  webhook(async (client, id) => {
    const { rows } = await client.query(SELECT_DEPOSIT, [id]);
    await client.query('select pg_advisory_xact_lock(hashtext($1))', [`deposit:${id}`]);
    return rows[0];
  }),
);
