// Tests the helper with the program that `FENCEPOST_BINARY` names.
'use strict';

const assert = require('node:assert/strict');
const { mkdtempSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { test } = require('node:test');
const { check, checkAsync } = require('..');

test('a correct program passes with its folder and variables', (t) => {
  const cwd = mkdtempSync(`${tmpdir()}/check-`);
  t.after(() => rmSync(cwd, { recursive: true }));
  writeFileSync(`${cwd}/-try.toml`, 'program = ["sh", "-c", "redis-cli incr $KEY"]');
  const report = check({ file: '-try.toml', cwd, env: { KEY: 'sold' }, faults: ['none'], cold: false });
  assert.match(report, /they\s+change\s+sold/);
});

test('damage fails with its story', () => {
  const program = ['sh', '-c', 'redis-cli set stock $(($(redis-cli get stock) + 1))'];
  assert.throws(() => check({ program, faults: 'none', verbose: true }), /found damage.*was lost.*w2 +reads stock/s);
});

test('an unclear result fails', () => {
  const program = ['sh', '-c', 'redis-cli incr stock; exit 3'];
  assert.throws(() => check({ program, faults: 'none' }), /is unclear.*UNCLEAR/s);
});

test('a wrong call fails', () => {
  assert.throws(() => check({ program: ['true'], requets: 'POST /buy' }), /code 254.*--requets/s);
  assert.throws(() => check({ program: ['true'], cwd: 'nowhere' }), /no folder nowhere/);
  assert.throws(() => check({ program: 'node server.js' }), TypeError);
  assert.throws(() => check({}), TypeError);
});

test('the asynchronous form gives the same results, and lets timers fire', async () => {
  let hasFired = false;
  setTimeout(() => (hasFired = true));
  assert.match(await checkAsync({ program: ['redis-cli', 'incr', 'sold'], faults: 'none' }), /change\s+sold/);
  assert.ok(hasFired);
  const program = ['sh', '-c', 'redis-cli set stock $(($(redis-cli get stock) + 1))'];
  await assert.rejects(checkAsync({ program, faults: 'none' }), /found damage.*was lost/s);
  await assert.rejects(checkAsync({}), TypeError);
});
