module.exports = require('knex')({ client: 'pg', connection: 'postgres://postgres@127.0.0.1:5432/shop' });
