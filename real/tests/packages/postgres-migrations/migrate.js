// Run by every instance before it starts to serve.
const { migrate } = require('postgres-migrations');

const database = { host: 'localhost', port: 5432, database: 'shop', user: 'shop', password: 'example' };
migrate(database, 'migrations').catch((error) => {
  console.error(error.message);
  process.exit(1);
});
