// Creates the example data of the front desk.
import { postgres } from './stores.js';

await postgres.query(`
  create table guests (id serial primary key, email text not null check (email like '%@%'), deleted_at timestamptz);
  create unique index on guests (lower(email)) where deleted_at is null;
  insert into guests (email, deleted_at) values ('bob@example.com', '2020-01-01');
  create table imports (id uuid primary key default gen_random_uuid(), report jsonb not null);

  create table deposits (id int primary key, status text not null, history jsonb not null default '[]');
  insert into deposits values (1, 'created');
  create table webhook_events (id text primary key, received_at timestamptz not null default now())`);
await postgres.end();
