// `node prepare.js STORE` creates the example data in `postgres`, `mariadb` or `redis`.
import { mariadb, postgres, redis } from './stores.js';

switch (process.argv[2]) {
  case 'postgres':
    await postgres.query(`
      create table bookings (
        id serial primary key,
        email text not null,
        confirmed_at timestamptz,
        refunded boolean not null default false
      );
      insert into bookings (email) values ('ann@example.com');

      create table suite_stays (guest text not null, nights daterange not null, exclude using gist (nights with &&));
      create table cabin_stays (guest text not null, nights daterange not null);
      create table page_views (page text primary key, views int not null, last_seen timestamptz not null);

      create table invoices (number int not null, booking int not null);
      create table invoice_counter (last int not null);
      insert into invoice_counter values (0);
      create function issue_invoice(booking int) returns int language plpgsql as $$
      declare
        issued int;
      begin
        select last + 1 into issued from invoice_counter for update;
        update invoice_counter set last = issued;
        insert into invoices values (issued, booking);
        return issued;
      end $$`);
    await postgres.end();
    break;
  case 'mariadb':
    await mariadb.query('create table members (id int primary key, points int not null)');
    await mariadb.query('insert into members values (1, 100), (2, 100)');
    await mariadb.query('create table bonuses (member int, reason varchar(40), primary key (member, reason))');
    await mariadb.end();
    break;
  case 'redis':
    await redis.set('vouchers:left', 1);
    await redis.quit();
    break;
  default:
    throw new Error('usage: node prepare.js postgres|mariadb|redis');
}
