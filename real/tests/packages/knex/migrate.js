// Run by every instance before it starts to serve. Waits while another instance has the lock.
const { setTimeout: sleep } = require('timers/promises');
const knex = require('./database');

async function main() {
  for (let attempt = 1; ; attempt++) {
    try {
      await knex.migrate.latest();
      return await knex.destroy();
    } catch (error) {
      if (attempt === 30 || !/already locked/.test(error.message)) throw error;
      await sleep(1000);
    }
  }
}

main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
