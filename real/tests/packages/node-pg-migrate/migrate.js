// Run by every instance before it starts to serve.
const migrate = require('node-pg-migrate').default;

const databaseUrl = 'postgres://postgres@127.0.0.1:5432/postgres';

async function main() {
  for (let attempt = 1; ; attempt++) {
    try {
      await migrate({ databaseUrl, dir: 'migrations', direction: 'up', migrationsTable: 'pgmigrations', count: Infinity });
      return console.log('database is up to date');
    } catch (error) {
      if (attempt === 30 || !/Another migration is already running/.test(error.message)) throw error;
      await new Promise((done) => setTimeout(done, 1000));
    }
  }
}

main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
