// Creates the database of the previous release: a plan with its price in euros, and the tables of knex.
const knex = require('./database');

async function main() {
  await knex.schema.createTable('plans', (table) => {
    table.string('name').primary();
    table.integer('price');
  });
  await knex('plans').insert({ name: 'basic', price: 10 });
  await knex.migrate.currentVersion();
  await knex.destroy();
}

main();
