// Tests in Chromium that a report still works for a colleague who has only its folder.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { browser, testPage } from './pages.js';

const MOVED = 'inbox/from a colleague';
const GALLERY = resolve('../../reports/gallery');

testPage('each command of a moved report works from its folder', `${MOVED}/index.html`, {}, async (page) => {
  const commands = new Set(await page.locator('code', { hasText: /^fencepost replay / }).allTextContents());
  assert.ok(commands.size >= 10, `${commands.size} commands`);
  for (const command of commands) {
    const cwd = join(process.env.PAGES, MOVED);
    const run = spawnSync('sh', ['-c', command.replace('fencepost', '"$FENCEPOST"')], { cwd, encoding: 'utf8' });
    assert.match(run.stdout, /repeats exactly/, `${command}\n${run.stderr}`);
  }
});

/** Serves the gallery at `/gallery/`, and nothing beside it. */
async function serveGallery() {
  const server = createServer((request, response) => {
    const [, file] = request.url.match(/^\/gallery\/(.+)/) ?? [];
    readFile(join(GALLERY, file ?? 'none')).then(
      (content) => response.writeHead(200, { 'content-type': 'text/html' }).end(content),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

test('no link leaves the gallery', async (context) => {
  const server = await serveGallery();
  const page = await browser.newPage();
  context.after(() => page.close().then(() => server.close()));
  const folder = `http://127.0.0.1:${server.address().port}/gallery/`;
  const addresses = new Set([`${folder}index.html`]);
  for (const address of addresses) {
    assert.ok(address.startsWith(folder), address);
    assert.equal((await page.goto(address)).status(), 200, address);
    const links = await page.locator('a[href]').evaluateAll((all) => all.map((it) => it.href.split('#')[0]));
    links.forEach((link) => addresses.add(link));
  }
  assert.ok(addresses.size >= 4, [...addresses].join());
});

testPage('the comparison of libraries opens on at most ten screens', join(GALLERY, 'comparison.html'), {}, async (page) => {
  const screens = await page.evaluate(() => document.documentElement.scrollHeight / window.innerHeight);
  assert.ok(screens <= 10, `${screens} screens`);
});

/** Returns the locks whose cell in a row of the first table passes a test. */
async function locksWith(page, label, passes) {
  const locks = (await page.locator('#locks thead th').allInnerTexts()).slice(1);
  const row = page.locator('#locks tr').filter({ has: page.getByRole('rowheader', { name: label }) });
  const cells = await row.locator('td').allInnerTexts();
  return locks.filter((_, column) => passes(cells[column], cells));
}

const SENTENCES = [
  [/For correctness, take (.+?) with fencing tokens/, 'protect data', (cell) => cell === 'yes'],
  [/For efficiency, take (\S+)\s/, 'servers', (cell, all) => Number(cell) === Math.min(...all)],
  [/while one server is down, take (.+?)\./, 'server loss', (cell) => cell !== 'until it returns'],
  [/With ([^.]+?), you can protect one row by a version check/, 'protect data', (cell) => cell !== 'yes'],
  [/no crash breaks the mutual exclusion of (.+?)\./, 'a crash', (cell) => cell !== 'safe'],
];

for (const file of [`${MOVED}/index.html`, join(GALLERY, 'index.html')]) {
  testPage(`each recommending sentence of ${file} names the locks that its row picks`, file, {}, async (page) => {
    const text = await page.locator('main').innerText();
    for (const [sentence, label, passes] of SENTENCES) {
      assert.match(text, sentence);
      assert.deepEqual(text.match(sentence)[1].split(/, | or /), await locksWith(page, label, passes), label);
    }
  });
}

/** Returns each lock's cells by the labels of their rows, from all pieces of the first table. */
function cellsByLock(page) {
  return page.locator('table.short.locks').evaluateAll((tables) => {
    const locks = {};
    for (const table of tables) {
      const names = [...table.tHead.rows[0].cells].slice(1).map((cell) => cell.textContent);
      for (const row of table.querySelectorAll('tr:has(th[scope=row])')) {
        const label = row.cells[0].firstChild.textContent.trim();
        names.forEach((name, column) => ((locks[name] ??= {})[label] = row.cells[column + 1].textContent.replaceAll('\u00a0', ' ')));
      }
    }
    return locks;
  });
}

const protectsData = (cells) => ['yes', 'by transaction'].includes(cells['protect data']);
const LIBRARY_SENTENCES = [
  [/never damaged: (.+?) are equal here/, protectsData],
  [/For ([^.]+?), that holds if the data is in the lock's database/, (cells) => cells['protect data'] === 'by transaction'],
  [/while one server is down, take (.+?)\./, (cells) => cells['server loss'] !== 'until it returns'],
  [/With ([^.]+?), you can protect one row by a version check/, (cells) => !protectsData(cells)],
];
const names = (list) => list.split(/, | or | and /).sort();

testPage('each recommending sentence about the libraries agrees with their table', join(GALLERY, 'comparison.html'), {}, async (page) => {
  const text = await page.locator('main').innerText();
  const locks = await cellsByLock(page);
  for (const [sentence, passes] of LIBRARY_SENTENCES) {
    const picked = Object.keys(locks).filter((lock) => passes(locks[lock]));
    assert.deepEqual(names(text.match(sentence)[1]), picked.sort(), String(sentence));
  }

  const cheapest = locks[text.match(/For efficiency, take (\S+)\s/)[1]];
  assert.equal(cheapest.servers, '1');
  assert.notEqual(cheapest['holder crash'], 'for ever');

  const [, quickest, shortest, slowest, longest] = text.match(/After a holder crash, (\S+) is unavailable for (.+?), but (\S+) for (.+?)\.\s/);
  assert.deepEqual([locks[quickest]['holder crash'], locks[slowest]['holder crash']], [shortest, longest]);

  const cures = [...text.matchAll(/no (crash|partition) breaks the mutual exclusion of (.+?)\./g)];
  assert.ok(cures.length > 0);
  for (const [sentence, fault, cured] of cures) {
    assert.ok(names(cured).every((lock) => locks[lock][`a ${fault}`] !== 'safe'), sentence);
  }
});
