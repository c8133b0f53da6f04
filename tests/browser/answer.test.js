// Tests in Chromium that the page of `compare` leads from each claim to its evidence.

import assert from 'node:assert/strict';
import { PHONE, now, position, testPage } from './pages.js';

const PAGE = 'compare.html';
const row = (page, label) => page.locator('#locks tr').filter({ has: page.getByRole('rowheader', { name: label }) });

testPage('each red cell opens a run of its own lock, at its own harm', PAGE, {}, async (page) => {
  const harms = [['a crash', /exclusive-belief/], ['a GC pause', /exclusive-belief/], ['protect data', /fencing/]];
  for (const [label, harm] of harms) {
    const links = await row(page, label).locator('td.is-bad a').all();
    assert.ok(links.length > 0, label);
    for (const [column, link] of links.entries()) {
      await link.click();
      const story = page.locator(await link.getAttribute('href'));
      assert.match(await story.locator('xpath=h3 | ../summary').innerText(), column === 0 ? /^redis/ : /^redlock/);
      assert.match(await now(story), harm);
      assert.match(await story.innerText(), /c\d held the lock[^]*c\d then got the lock/);
    }
  }
  for (const link of await page.locator('#answer td.is-bad a').all()) {
    const target = page.locator(await link.getAttribute('href'));
    assert.equal(await target.locator('.stepper, .range').first().count(), 1, await link.innerText());
  }
});

testPage('the keys work after a link, and the address keeps the step', PAGE, {}, async (page) => {
  const link = row(page, 'a crash').locator('td a').last();
  const story = page.locator(await link.getAttribute('href'));
  await link.click();
  await page.waitForFunction(() => document.activeElement.matches('.stepper'));
  const start = await position(story);
  await page.keyboard.press('ArrowLeft');
  await page.waitForURL(new RegExp(`-two-holders:${start - 1}$`));
  await page.reload();
  assert.equal(await position(story), start - 1);
  assert.ok(await story.locator('.stepper').isVisible());
});

testPage('a stepper is built when its story is opened', PAGE, {}, async (page) => {
  const built = () => page.locator('.stepper .now').count();
  assert.ok((await page.locator('.stepper').count()) > 4);
  assert.equal(await built(), 1, 'the page opens with one story');
  await row(page, 'a crash').locator('td a').first().click();
  await page.waitForFunction(() => document.activeElement.matches('.stepper'));
  assert.equal(await built(), 2);
});

testPage('each link within the page has one target', PAGE, {}, async (page) => {
  const count = (link) => document.querySelectorAll(`[id="${link.hash.slice(1)}"]`).length;
  const links = await page.locator('a[href^="#"]').all();
  for (const link of links) assert.equal(await link.evaluate(count), 1, await link.getAttribute('href'));
  assert.equal(await page.locator('#answer > h3:not(:has(a.address))').count(), 0);
});

testPage('the chart of a lost server has the times of its row', PAGE, {}, async (page) => {
  await row(page, 'server loss').locator('td a').last().click();
  const inTable = await row(page, 'server loss').locator('td').allInnerTexts();
  assert.deepEqual(await page.locator('#lost-server .range > :last-child').allInnerTexts(), inTable);
});

testPage('the code has its imports, and a button copies it', PAGE, { permissions: ['clipboard-read', 'clipboard-write'] }, async (page) => {
  await page.locator('details:has(pre) > summary').first().click();
  await page.getByRole('button', { name: 'Copy' }).first().click();
  await page.getByRole('button', { name: 'Copied' }).waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^from interfaces import [^]*UPDATE orders/);
});

for (const file of [PAGE, 'report.html']) {
  testPage(`a phone shows ${file} in readable type, without scrolling sideways`, file, PHONE, async (page) => {
    await page.evaluate(() => document.querySelectorAll('details').forEach((it) => (it.open = true)));
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 375);
    const sizes = await page.locator('table.short td').evaluateAll((all) => all.map((it) => parseFloat(getComputedStyle(it).fontSize)));
    assert.ok(sizes.length > 0 && sizes.every((size) => size >= 12), String(sizes));
    const overflowing = await page.locator('table.short td').evaluateAll((all) => all.filter((it) => it.scrollWidth > it.clientWidth + 1).map((it) => it.textContent));
    assert.deepEqual(overflowing, []);
  });
}
