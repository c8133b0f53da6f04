// The hotel's connections. Each one is opened when it is first used.
import { Redis } from 'ioredis';
import mysql from 'mysql2/promise';
import nodemailer from 'nodemailer';
import pg from 'pg';

const {
  DATABASE_URL = 'postgres://hotel:example@db:5432/hotel',
  MYSQL_URL = 'mysql://hotel:example@mariadb:3306/loyalty',
  REDIS_URL = 'redis://redis:6379',
  SMTP_URL = 'smtp://hotel:example@mail:587',
  PAYMENTS_URL = 'https://payments.example.com',
} = process.env;

/** @param {Error} error */
const log = (error) => console.error(error.message);

export const postgres = new pg.Pool({ connectionString: DATABASE_URL });
// Without these listeners, a lost connection would end the process.
postgres.on('error', log).on('connect', (client) => client.on('error', log));

export const mariadb = mysql.createPool(MYSQL_URL);

// By default ioredis sends a command again if its reply was lost, which would count twice.
export const redis = new Redis(REDIS_URL, { lazyConnect: true, maxRetriesPerRequest: 0 }).on('error', log);

export const mailer = nodemailer.createTransport(SMTP_URL, { from: 'hotel@example.com' });

/**
 * Asks the payment provider to refund a booking.
 * @param {number} booking
 * @param {string} idempotencyKey
 */
export async function refund(booking, idempotencyKey) {
  const response = await fetch(`${PAYMENTS_URL}/refunds`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Idempotency-Key': idempotencyKey },
    body: JSON.stringify({ booking }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`the refund failed with ${response.status}: ${text}`);
}
