exports.up = (knex) => knex.raw('update plans set price = price * 100');
exports.down = (knex) => knex.raw('update plans set price = price / 100');
