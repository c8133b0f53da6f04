// Two runs that find the table of the migration lock still empty can each insert its row.
//
// npm install knex pg
// DATABASE_URL=postgresql://... node reproduce_two_rows.mjs    # an empty database
import knex from "knex";

const migrationSource = { getMigrations: async () => [] };
const clients = [1, 2].map(() => knex({ client: "pg", connection: process.env.DATABASE_URL }));
const lock = () => clients[0]("knex_migrations_lock");
await clients[0].migrate.latest({ migrationSource });
let doubled = 0;
for (let round = 0; round < 20; round++) {
  await lock().delete(); // This is the state of a first run that has just created the table.
  await Promise.allSettled(clients.map((db) => db.migrate.latest({ migrationSource })));
  if ((await lock()).length > 1) doubled++;
}
console.log(`the lock table had two rows in ${doubled} of 20 rounds`);
await Promise.all(clients.map((db) => db.destroy()));
