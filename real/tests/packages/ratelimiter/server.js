// An API that counts the requests of each user against a quota.
const http = require('http');
const Limiter = require('ratelimiter');
const db = require('redis').createClient();

http.createServer((request, response) => {
  new Limiter({ id: 'ann', db, max: 100 }).get((error, limit) => {
    response.statusCode = error ? 500 : limit.remaining ? 200 : 429;
    response.end();
  });
}).listen(3000);
