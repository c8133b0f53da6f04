// Bookings, in PostgreSQL.
import { randomUUID } from 'node:crypto';
import { Router } from 'express';
import pg from 'pg';
import { mailer, postgres, refund } from '../stores.js';

export const bookings = Router();

const EXCLUSION_VIOLATION = '23P01';

/**
 * @template T
 * @param {(client: pg.PoolClient) => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function transaction(work) {
  const client = await postgres.connect();
  try {
    await client.query('begin');
    const result = await work(client);
    await client.query('commit');
    client.release();
    return result;
  } catch (error) {
    // Closing the connection rolls the transaction back.
    client.release(true);
    throw error;
  }
}

/** @param {string} to */
async function sendConfirmation(to) {
  await mailer.sendMail({ to, subject: 'Your booking', text: 'Your booking is confirmed.' });
}

/**
 * Refunds a booking while its row is locked.
 * @param {number} id
 * @param {string} idempotencyKey
 * @returns {Promise<boolean>} false if the booking was refunded before
 */
function refundOnce(id, idempotencyKey) {
  return transaction(async (client) => {
    const open = await client.query('select from bookings where id = $1 and not refunded for update', [id]);
    if (!open.rowCount) return false;
    await refund(id, idempotencyKey);
    await client.query('update bookings set refunded = true where id = $1', [id]);
    return true;
  });
}

// Correct handlers

bookings.post('/pages/:page/upsert', async (request, response) => {
  const { rows } = await postgres.query(
    `insert into page_views values ($1, 1, now())
     on conflict (page) do update set views = page_views.views + 1, last_seen = now() returning views`,
    [request.params.page],
  );
  response.json(rows[0]);
});

bookings.post('/bookings/:id/stored-function', async (request, response) => {
  const { rows } = await postgres.query('select issue_invoice($1) as invoice', [request.params.id]);
  response.json(rows[0]);
});

bookings.post('/stays/exclusion-constraint', async (request, response) => {
  const { guest, from, to } = request.body;
  try {
    await postgres.query('insert into suite_stays values ($1, daterange($2, $3))', [guest, from, to]);
    response.sendStatus(201);
  } catch (error) {
    if (!(error instanceof pg.DatabaseError && error.code === EXCLUSION_VIOLATION)) throw error;
    response.sendStatus(409);
  }
});

// A crash can lose the mail, but cannot send it twice.
bookings.post('/bookings/:id/mark-then-mail', async (request, response) => {
  const { rows } = await postgres.query(
    'update bookings set confirmed_at = now() where id = $1 and confirmed_at is null returning email',
    [request.params.id],
  );
  if (rows.length > 0) await sendConfirmation(rows[0].email);
  response.sendStatus(rows.length > 0 ? 200 : 409);
});

bookings.post('/bookings/:id/refund-with-key', async (request, response) => {
  const id = Number(request.params.id);
  response.sendStatus((await refundOnce(id, `refund-${id}`)) ? 200 : 409);
});

// Broken handlers

// FOR UPDATE locks the rows that it finds, and it finds none.
bookings.post('/stays/check-then-insert', async (request, response) => {
  const { guest, from, to } = request.body;
  const status = await transaction(async (client) => {
    const taken = await client.query('select from cabin_stays where nights && daterange($1, $2) for update', [from, to]);
    if (taken.rowCount) return 409;
    await client.query('insert into cabin_stays values ($1, daterange($2, $3))', [guest, from, to]);
    return 201;
  });
  response.sendStatus(status);
});

// If this copy dies between the mail and the commit, the next one sends the mail again.
bookings.post('/bookings/:id/mail-then-mark', async (request, response) => {
  const { id } = request.params;
  const status = await transaction(async (client) => {
    const { rows } = await client.query(
      'select email from bookings where id = $1 and confirmed_at is null for update',
      [id],
    );
    if (rows.length === 0) return 409;
    await sendConfirmation(rows[0].email);
    await client.query('update bookings set confirmed_at = now() where id = $1', [id]);
    return 200;
  });
  response.sendStatus(status);
});

// Each attempt has a new key, so the provider cannot recognise a repeated refund.
bookings.post('/bookings/:id/refund-with-random-key', async (request, response) => {
  response.sendStatus((await refundOnce(Number(request.params.id), randomUUID())) ? 200 : 409);
});
