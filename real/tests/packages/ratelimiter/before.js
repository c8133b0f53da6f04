// The user has made one request in this hour already.
const Limiter = require('ratelimiter');
const db = require('redis').createClient();

new Limiter({ id: 'ann', db, max: 100 }).get(() => db.quit());
