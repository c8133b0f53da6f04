// Run by every instance before it starts to serve. An argument names the last migration to apply.
import { Kysely, PostgresDialect, sql } from 'kysely';
import { Migrator } from 'kysely/migration';
import pg from 'pg';

const migrations = {
  '001_plans': { up: (db) => sql`create table plans (name text not null)`.execute(db) },
  '002_free_plan': { up: (db) => db.insertInto('plans').values({ name: 'free' }).execute() },
};

const pool = new pg.Pool({ connectionString: 'postgres://postgres@127.0.0.1:5432/postgres' });
const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
const migrator = new Migrator({ db, provider: { getMigrations: async () => migrations }, disableTransactions: true });

const target = process.argv[2];
const { error } = await (target ? migrator.migrateTo(target) : migrator.migrateToLatest());
await db.destroy();
if (error) throw error;
console.log('database is migrated');
