import pg from 'pg';
import { betterAuth } from 'better-auth';
import { emailOTP, magicLink } from 'better-auth/plugins';

export const pool = new pg.Pool({ connectionString: 'postgres://postgres@127.0.0.1:5432/postgres' });
pool.on('error', (error) => console.error('idle connection:', error.message));
// Another service sends what is in the outbox.
const mail = (to, kind, secret) => pool.query('insert into outbox (recipient, kind, secret) values ($1, $2, $3)', [to, kind, secret]);
const day = 86400;

export const options = {
  database: pool,
  baseURL: 'http://localhost:3000',
  secret: 'only-for-this-example-0123456789-abcdefghij',
  telemetry: { enabled: false },
  emailAndPassword: {
    enabled: true,
    resetPasswordTokenExpiresIn: day,
    sendResetPassword: ({ user, token }) => mail(user.email, 'reset', token),
  },
  plugins: [
    magicLink({ expiresIn: day, sendMagicLink: ({ email, token }) => mail(email, 'link', token) }),
    emailOTP({ expiresIn: day, sendVerificationOTP: ({ email, otp }) => mail(email, 'otp', otp) }),
  ],
};
export const auth = betterAuth(options);
