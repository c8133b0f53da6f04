// What every instance does at its start: it creates the queues that it needs.
const PgBoss = require('pg-boss');

async function main() {
  const boss = new PgBoss('postgres://shop@localhost/shop');
  boss.on('error', console.error);
  await boss.start();
  for (const queue of process.argv.slice(2)) await boss.createQueue(queue);
  await boss.stop();
}
main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
