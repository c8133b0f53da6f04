// Applies the migrations in the folder that the argument names.
import { drizzle } from "drizzle-orm/node-postgres";
import { migrate } from "drizzle-orm/node-postgres/migrator";

const db = drizzle("postgresql://app@localhost/app");
await migrate(db, { migrationsFolder: process.argv[2] });
await db.$client.end();
