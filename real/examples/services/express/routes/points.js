// Loyalty points, in MariaDB.
import { Router } from 'express';
import { mariadb } from '../stores.js';

/** @import { PoolConnection, ResultSetHeader, RowDataPacket } from 'mysql2/promise' */

export const points = Router();

/**
 * Lends a connection to `work`. After an error it is closed, which ends its transaction and its locks.
 * @template T
 * @param {(db: PoolConnection) => Promise<T>} work
 * @returns {Promise<T>}
 */
async function connected(work) {
  const db = await mariadb.getConnection();
  try {
    const result = await work(db);
    db.release();
    return result;
  } catch (error) {
    db.destroy();
    throw error;
  }
}

/** @param {(db: PoolConnection) => Promise<void>} work */
function transaction(work) {
  return connected(async (db) => {
    await db.beginTransaction();
    await work(db);
    await db.commit();
  });
}

/**
 * Returns the number that a query selects.
 * @param {PoolConnection} db
 * @param {string} sql
 * @param {string[]} values
 * @returns {Promise<number>}
 */
async function selectNumber(db, sql, values) {
  const [rows] = await db.query({ sql, rowsAsArray: true }, values);
  return /** @type {RowDataPacket[]} */ (rows)[0][0];
}

/**
 * Reads a member's points, and writes them back with 10 more.
 * @param {PoolConnection} db
 * @param {string} id
 * @param {'' | 'for update'} rowLock
 */
async function earn(db, id, rowLock = '') {
  const balance = await selectNumber(db, `select points from members where id = ? ${rowLock}`, [id]);
  await db.execute('update members set points = ? where id = ?', [balance + 10, id]);
}

// Correct handlers

points.post('/members/:id/for-update', async (request, response) => {
  await transaction((db) => earn(db, request.params.id, 'for update'));
  response.sendStatus(200);
});

// The lock and the writes share a connection, so a copy that loses the lock cannot write.
points.post('/members/:id/get-lock', async (request, response) => {
  const { id } = request.params;
  const status = await connected(async (db) => {
    if ((await selectNumber(db, 'select get_lock(?, 10)', [`member:${id}`])) !== 1) return 409;
    await earn(db, id);
    await db.query('select release_lock(?)', [`member:${id}`]);
    return 200;
  });
  response.sendStatus(status);
});

points.post('/members/:id/insert-ignore', async (request, response) => {
  const { id } = request.params;
  await transaction(async (db) => {
    const [result] = await db.execute("insert ignore into bonuses values (?, 'welcome')", [id]);
    if (/** @type {ResultSetHeader} */ (result).affectedRows === 1) {
      await db.execute('update members set points = points + 50 where id = ?', [id]);
    }
  });
  response.sendStatus(200);
});

// Broken handlers

// REPEATABLE READ in MariaDB does not notice that the row has changed since the read.
points.post('/members/:id/no-lock', async (request, response) => {
  await transaction((db) => earn(db, request.params.id));
  response.sendStatus(200);
});

// GET_LOCK returns 0 if the lock is taken, and raises no error.
points.post('/members/:id/get-lock-unchecked', async (request, response) => {
  const { id } = request.params;
  await connected(async (db) => {
    await db.query('select get_lock(?, 0)', [`member:${id}`]);
    await earn(db, id);
    await db.query('select release_lock(?)', [`member:${id}`]);
  });
  response.sendStatus(200);
});

// The next holder can read the old balance before this transaction commits.
points.post('/members/:id/release-before-commit', async (request, response) => {
  const { id } = request.params;
  await transaction(async (db) => {
    if ((await selectNumber(db, 'select get_lock(?, 10)', [`member:${id}`])) !== 1) throw new Error('busy');
    await earn(db, id);
    await db.query('select release_lock(?)', [`member:${id}`]);
  });
  response.sendStatus(200);
});

// Two gifts in opposite directions lock the rows in opposite orders.
points.post('/members/:from/give/:to/:amount', async (request, response) => {
  const { from, to, amount } = request.params;
  await transaction(async (db) => {
    await db.execute('update members set points = points - ? where id = ?', [amount, from]);
    await db.execute('update members set points = points + ? where id = ?', [amount, to]);
  });
  response.sendStatus(200);
});
