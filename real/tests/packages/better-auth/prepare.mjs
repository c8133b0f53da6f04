// Creates the tables and one user, who asks for three mails. Writes the secret of each mail to a file.
import { writeFileSync } from 'node:fs';
import { getMigrations } from 'better-auth/db/migration';
import { auth, options, pool } from './auth.mjs';

await (await getMigrations(options)).runMigrations();
await pool.query('create table outbox (id serial primary key, recipient text, kind text, secret text)');
const email = 'ann@example.com';
await auth.api.signUpEmail({ body: { name: 'Ann', email, password: 'first-password' } });
await pool.query('update "user" set "emailVerified" = true');
await auth.api.signInMagicLink({ body: { email }, headers: new Headers() });
await auth.api.sendVerificationOTP({ body: { email, type: 'sign-in' } });
await auth.api.requestPasswordReset({ body: { email } });
for (const { kind, secret } of (await pool.query('select kind, secret from outbox')).rows) {
  writeFileSync(`${kind}.txt`, secret);
}
await pool.end();
