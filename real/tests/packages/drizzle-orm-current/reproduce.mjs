// Two runs of migrate() at the same time both apply the same migration, and both succeed.
//
// npm install drizzle-orm pg
// DATABASE_URL=postgresql://... node reproduce.mjs    # an empty database
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { drizzle } from "drizzle-orm/node-postgres";
import { migrate } from "drizzle-orm/node-postgres/migrator";

const migrationsFolder = mkdtempSync("migrations-");
mkdirSync(`${migrationsFolder}/meta`);
writeFileSync(`${migrationsFolder}/insert.sql`, "INSERT INTO plans VALUES ('free')");
const journal = (entries) => writeFileSync(`${migrationsFolder}/meta/_journal.json`, JSON.stringify({ entries }));

const db = drizzle(process.env.DATABASE_URL);
await db.execute("CREATE TABLE plans (name text)");
journal([]);
await migrate(db, { migrationsFolder });
for (let when = 1; when <= 20; when++) {
  journal([{ when, tag: "insert" }]);
  await Promise.all([migrate(db, { migrationsFolder }), migrate(db, { migrationsFolder })]);
}
console.log(`20 migrations of one row each inserted ${(await db.execute("SELECT * FROM plans")).rowCount} rows`);
await db.$client.end();
rmSync(migrationsFolder, { recursive: true });
