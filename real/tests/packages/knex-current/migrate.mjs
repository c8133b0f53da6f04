// Applies the migrations, as a service does when it starts.
import knex from "knex";

const db = knex({ client: "pg", connection: "postgresql://app@localhost/app" });
await db.migrate.latest();
await db.destroy();
