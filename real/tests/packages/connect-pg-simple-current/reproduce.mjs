// If two stores create the table at the same time, one of them fails every later call too, although the table exists.
// The store keeps the rejected promise of its attempt to create the table.
//
// npm install connect-pg-simple express-session
// DATABASE_URL=postgresql://... node reproduce.mjs    # an empty database
import { promisify } from "node:util";
import connectPg from "connect-pg-simple";
import session from "express-session";
import pg from "pg";

const Store = connectPg(session);
const read = (store) => promisify(store.get.bind(store))("id");
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
let stuck = 0;
for (let round = 0; round < 20; round++) {
  await pool.query("DROP TABLE IF EXISTS reproduction");
  const stores = [1, 2].map(() => new Store({ pool, createTableIfMissing: true, tableName: "reproduction" }));
  await Promise.allSettled(stores.map(read));
  const later = await Promise.allSettled(stores.map(read));
  if (later.some(({ status }) => status === "rejected")) stuck++;
  await Promise.all(stores.map((store) => store.close()));
}
console.log(`a store still failed after the table was created in ${stuck} of 20 rounds`);
await pool.end();
