// A hotel with bookings in PostgreSQL, loyalty points in MariaDB and vouchers in Redis.
import express from 'express';
import { bookings } from './routes/bookings.js';
import { desk } from './routes/desk.js';
import { points } from './routes/points.js';
import { vouchers } from './routes/vouchers.js';

const app = express().use(express.json()).use(bookings, desk, points, vouchers);
app.listen(Number(process.env.PORT ?? 3000), '127.0.0.1', (error) => {
  if (error) throw error;
  console.log('listening');
});
