// Of two first runs of the migrations, one fails, because the tables of the migration lock are created without a lock.
//
// npm install knex pg
// DATABASE_URL=postgresql://... node reproduce.mjs    # an empty database
import knex from "knex";

const migrationSource = { getMigrations: async () => [] };
const clients = [1, 2].map(() => knex({ client: "pg", connection: process.env.DATABASE_URL }));
let failed = 0;
for (let round = 0; round < 20; round++) {
  const schemaName = `round_${round}`;
  await clients[0].schema.createSchema(schemaName);
  const results = await Promise.allSettled(clients.map((db) => db.migrate.latest({ schemaName, migrationSource })));
  if (results.some(({ reason }) => ["23505", "42P07"].includes(reason?.code))) failed++;
}
console.log(`one run failed to create a table of knex in ${failed} of 20 rounds`);
await Promise.all(clients.map((db) => db.destroy()));
