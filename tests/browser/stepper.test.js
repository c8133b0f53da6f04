// Tests the stepper in Chromium.

import assert from 'node:assert/strict';
import { PHONE, now, position, testPage } from './pages.js';

const MARKUP = `</script><img src=x onerror="document.title='run'"><!-- ##[error] &amp;`;

const machine = (page, name) => page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
const state = (page, name) => machine(page, name).locator('.state').innerText();
const states = (page) => page.locator('.machine .state').allInnerTexts();

/** Presses a key until the current step matches. */
async function pressUntil(page, key, pattern) {
  while (!pattern.test(await now(page))) {
    const before = await position(page);
    await page.keyboard.press(key);
    assert.notEqual(await position(page), before, `no step matches ${pattern}`);
  }
}

testPage('the keyboard leads from a lost update back to the split brain', 'split-brain.html', {}, async (page) => {
  const opening = await now(page);
  assert.match(opening, /✗ no-lost-update: /);
  assert.deepEqual(await page.getByRole('rowheader').allInnerTexts(), 'redis-1,redis-2,sentinel-1,sentinel-2,sentinel-3,c1,c2,other clients,resource'.split(','));
  await page.keyboard.press('ArrowLeft');
  assert.match(await now(page), /writes version \d+, also based on/);
  await page.keyboard.press('Tab');
  await page.keyboard.press('ArrowUp');
  assert.match(await now(page), /c\d → resource: write/);
  assert.equal(await page.locator('.graph line.message.current').count(), 1);

  await pressUntil(page, 'Shift+ArrowLeft', /✗ exclusive-belief/);
  assert.match(await state(page, 'redis-1'), /^old leader has granted #\d+ to c1.* cut off from redis-2, /);
  assert.match(await state(page, 'redis-2'), /^leader has granted #\d+ to c[23] cut off from redis-1/);
  assert.equal((await states(page)).filter((it) => it.startsWith('holds #')).length, 2);

  await pressUntil(page, 'Shift+ArrowLeft', /redis-2 becomes the leader/);
  await page.keyboard.press('ArrowLeft');
  assert.match(await state(page, 'redis-1'), /^leader /);
  assert.doesNotMatch(await state(page, 'redis-2'), /leader/);
  await pressUntil(page, 'ArrowLeft', /sentinel-\d → redis-1: ping, does not arrive/);

  await page.keyboard.press('Home');
  assert.equal(await position(page), 1);
  assert.doesNotMatch((await states(page)).join(), /cut off|holds/);
  await page.keyboard.press('End');
  assert.doesNotMatch(await state(page, 'redis-1'), /leader|cut off/);
  await page.keyboard.press('v');
  assert.equal(await now(page), opening);
});

testPage('the mouse steps, scrubs, zooms and filters', 'split-brain.html', {}, async (page) => {
  const start = await position(page);
  await page.getByRole('button', { name: 'Next step' }).click();
  assert.equal(await position(page), start + 1);
  await page.locator('.rows li.violation').first().click();
  assert.equal(await position(page), start);

  await machine(page, 'c1').locator('.track').hover();
  const track = await machine(page, 'c1').locator('.track').boundingBox();
  await page.mouse.move(track.x + track.width / 2, track.y + 5);
  await page.mouse.down();
  assert.match(await state(page, 'redis-1'), /cut off/);
  await page.mouse.move(track.x + 1, track.y + 5);
  await page.mouse.up();
  assert.doesNotMatch(await state(page, 'redis-1'), /cut off/);
  await page.getByRole('slider').click();
  assert.ok((await position(page)) > start);

  const ticks = () => page.locator('.tick').allInnerTexts();
  const before = await ticks();
  await page.getByRole('button', { name: 'Show less time' }).click();
  assert.notDeepEqual(await ticks(), before);

  await page.getByRole('combobox').selectOption('Main events');
  await page.getByRole('button', { name: 'Go to the violation' }).click();
  assert.match(await now(page), /✗ no-lost-update/);
  assert.equal(await page.locator('.rows li.minor').count(), 0);
});

testPage('a phone shows it all without scrolling sideways', 'split-brain.html', PHONE, async (page) => {
  const start = await position(page);
  await page.getByRole('button', { name: 'Previous step' }).tap();
  assert.equal(await position(page), start - 1);
  await machine(page, 'redis-1').locator('.track').tap();
  assert.ok((await position(page)) < start - 1);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375);
});

testPage('terms, clocks and deaths follow the step', 'raft.html', {}, async (page) => {
  const clock = () => machine(page, 'c1').locator('.clock').innerText();
  assert.doesNotMatch(await clock(), /ahead/);
  await page.getByRole('combobox').selectOption('Main events');
  await page.locator('.stepper').focus();
  await pressUntil(page, 'ArrowRight', /c1 has its wall clock changed/);
  assert.match(await clock(), /^4\.000s\s+3\.000s ahead/);
  await pressUntil(page, 'ArrowRight', /becomes the leader of term 2/);
  const leaders = (await states(page)).flatMap((it) => it.match(/^.*leader, term \d/) ?? []);
  assert.deepEqual(leaders.sort(), ['leader, term 2', 'old leader, term 1']);
  await page.keyboard.press('End');
  assert.match(await state(page, 'c2'), /dead/);
  assert.equal(await machine(page, 'c2').locator('.band.dead').count(), 1);
});

testPage('each story of a report steps by itself', 'report.html', {}, async (page) => {
  await page.evaluate(() => document.querySelectorAll('details').forEach((it) => (it.open = true)));
  const [first, second] = await page.locator('.stepper').all();
  assert.equal(await page.locator('.stepper').count(), await page.locator('article[id^="story-"]').count());
  await second.getByRole('slider').waitFor();
  const before = [await position(first), await position(second)];
  assert.match(await now(second), /✗/);
  await second.press('ArrowLeft');
  assert.deepEqual([await position(first), await position(second)], [before[0], before[1] - 1]);
});

testPage('the page of verify opens at the violation', 'verify.html', {}, async (page) => {
  assert.match(await now(page.locator('.stepper').first()), /✗/);
});

for (const file of ['split-brain.html', 'report.html', 'verify.html']) {
  testPage(`${file} has a picture and sentences without JavaScript`, file, { javaScriptEnabled: false }, async (page) => {
    assert.ok(await page.locator('figure.run .wide svg').first().isVisible());
    assert.ok(await page.locator('ol.events li').first().isVisible());
    assert.ok(await page.locator('.stepper').first().isHidden());
  });
}

testPage('names, log lines and panics stay text', 'markup.html', {}, async (page) => {
  assert.ok((await now(page)).includes(`orders${MARKUP}`));
  assert.equal(await page.getByRole('rowheader').first().textContent(), `redis${MARKUP}`);
  await page.locator('.stepper').press('End');
  assert.ok((await now(page)).includes(`panic${MARKUP}`));
  assert.ok((await page.locator('.last-log').textContent()).endsWith(`line\\u001b${MARKUP}`));
  await page.getByRole('combobox').selectOption('Log lines');
  assert.ok((await now(page)).includes(`line\\u001b${MARKUP}`));
  assert.equal(await page.locator('img').count(), 0);
  assert.notEqual(await page.title(), 'run');
});
