'use strict';

const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { existsSync } = require('node:fs');
const path = require('node:path');
const { text } = require('node:stream/consumers');

/** @type {Map<number | null, string>} */
const VERDICTS = new Map([
  [1, 'fencepost found damage'],
  [2, 'the result of fencepost is unclear'],
]);

/** @type {typeof import('./index').check} */
function check(options) {
  const { binary, args, settings } = command(options);
  const result = spawnSync(binary, args, {
    ...settings,
    stdio: ['ignore', 'pipe', 'pipe'],
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  if (result.error) {
    throw result.error;
  }
  return judged(result.status, result.signal, result.stdout + result.stderr, check);
}

/** @type {typeof import('./index').checkAsync} */
async function checkAsync(options) {
  const { binary, args, settings } = command(options);
  const child = spawn(binary, args, { ...settings, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr, [status, signal]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return judged(status, signal, stdout + stderr, checkAsync);
}

/** @param {import('./index').Options} options */
function command({ program = [], file, cwd = '.', env, ...options }) {
  if (!Array.isArray(program) || (program.length === 0 && !file)) {
    throw new TypeError("check() needs `file`, or `program` as an array: ['node', 'server.js']");
  }
  if (!existsSync(cwd)) {
    throw new Error(`there is no folder ${cwd}`);
  }
  const tryFile = file ? [path.isAbsolute(file) ? file : `./${file}`] : [];
  return {
    binary: process.env.FENCEPOST_BINARY || path.join(__dirname, 'bin', 'fencepost'),
    args: ['try', ...tryFile, ...Object.entries(options).flatMap(flags), '--', ...program],
    settings: { cwd, env: { ...process.env, ...env, FENCEPOST_COMMAND: 'fencepost' } },
  };
}

/**
 * Returns the report, or throws it as an error of `caller`.
 *
 * @param {number | null} status
 * @param {string | null} signal
 * @param {string} report
 * @param {Function} caller
 */
function judged(status, signal, report, caller) {
  if (status !== 0) {
    const verdict = VERDICTS.get(status) ?? `fencepost ended with ${signal ?? `code ${status}`}`;
    const error = new Error(`${verdict}\n\n${report}`);
    Error.captureStackTrace(error, caller);
    throw error;
  }
  return report;
}

/**
 * @param {[string, unknown]} option
 * @returns {string[]}
 */
function flags([key, value]) {
  const items = [value].flat().filter((item) => item !== undefined && item !== null && item !== false);
  return items.map((item) => (item === true ? `--${key}` : `--${key}=${item}`));
}

module.exports = { check, checkAsync };
