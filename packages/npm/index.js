'use strict';

const { spawnSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const path = require('node:path');

/** @type {Map<number | null, string>} */
const VERDICTS = new Map([
  [1, 'fencepost found damage'],
  [2, 'the result of fencepost is unclear'],
]);

/** @type {typeof import('./index').check} */
function check({ program = [], file, cwd = '.', env, ...options }) {
  if (!Array.isArray(program) || (program.length === 0 && !file)) {
    throw new TypeError("check() needs `file`, or `program` as an array: ['node', 'server.js']");
  }
  if (!existsSync(cwd)) {
    throw new Error(`there is no folder ${cwd}`);
  }
  const binary = process.env.FENCEPOST_BINARY || path.join(__dirname, 'bin', 'fencepost');
  const tryFile = file ? [path.isAbsolute(file) ? file : `./${file}`] : [];
  const result = spawnSync(binary, ['try', ...tryFile, ...Object.entries(options).flatMap(flags), '--', ...program], {
    cwd,
    env: { ...process.env, ...env, FENCEPOST_COMMAND: 'fencepost' },
    stdio: ['ignore', 'pipe', 'pipe'],
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  if (result.error) {
    throw result.error;
  }
  const report = result.stdout + result.stderr;
  if (result.status !== 0) {
    const verdict = VERDICTS.get(result.status) ?? `fencepost ended with ${result.signal ?? `code ${result.status}`}`;
    const error = new Error(`${verdict}\n\n${report}`);
    Error.captureStackTrace(error, check);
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

module.exports = { check };
