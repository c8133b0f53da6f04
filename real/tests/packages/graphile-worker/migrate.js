// Run by every instance before it starts to work.
const { runMigrations } = require('graphile-worker');

runMigrations({ connectionString: 'postgres://shop@127.0.0.1:5432/shop' }).then(
  () => console.log('database is up to date'),
  (error) => {
    console.error(error.message);
    process.exit(1);
  },
);
