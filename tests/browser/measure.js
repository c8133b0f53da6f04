// Prints three medians in seconds: the time until a page's stepper is painted, the processor time that all of
// Chromium's processes use for that, and the time of a step.

import { pathToFileURL } from 'node:url';
import { launch } from './chromium.js';

const [LOADS, STEPS] = [5, 20];

/** Runs in the page. Returns the seconds since the page was asked for, once the steps are painted. */
async function stepAndPaint(steps) {
  const next = document.querySelector('.stepper [aria-label="Next step"]');
  if (!next) throw new Error('the page has no stepper');
  for (let step = 0; step < Math.max(steps, 1); step++) {
    if (steps > 0) next.click();
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
  return performance.now() / 1000;
}

async function measure(browser) {
  const [session, page] = [await browser.newBrowserCDPSession(), await browser.newPage()];
  const processes = async () => (await session.send('SystemInfo.getProcessInfo')).processInfo;
  const before = new Map((await processes()).map((it) => [it.id, it.cpuTime]));
  await page.goto(pathToFileURL(process.argv[2]).href);
  const opened = await page.evaluate(stepAndPaint, 0);
  const used = (await processes()).reduce((sum, it) => sum + it.cpuTime - (before.get(it.id) ?? 0), 0);
  const start = await page.evaluate(stepAndPaint, 0);
  const step = ((await page.evaluate(stepAndPaint, STEPS)) - start) / STEPS;
  await page.close();
  return [opened, used, step];
}

const browser = await launch();
const times = [];
try {
  for (let load = 0; load < LOADS; load++) times.push(await measure(browser));
} finally {
  await browser.close();
}
const median = (column) => times.map((it) => it[column]).sort((first, second) => first - second)[LOADS >> 1];
console.log(JSON.stringify([0, 1, 2].map(median)));
