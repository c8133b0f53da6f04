// Prints the seconds that a page takes until its stepper is painted, and that a step takes. Both are medians.

import { launch, open } from './chromium.js';

const [LOADS, STEPS] = [5, 50];

async function measureInPage(steps) {
  const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  const next = document.querySelector('.stepper [aria-label="Next step"]');
  await painted();
  const opened = performance.now();
  for (let step = 0; step < steps; step++) {
    next.click();
    await painted();
  }
  return [opened / 1000, (performance.now() - opened) / steps / 1000];
}

const browser = await launch();
const times = [];
try {
  for (let load = 0; load < LOADS; load++) {
    const { page } = await open(browser, process.argv[2]);
    times.push(await page.evaluate(measureInPage, STEPS));
    await page.close();
  }
} finally {
  await browser.close();
}
const median = (column) => times.map((it) => it[column]).sort((first, second) => first - second)[LOADS >> 1];
console.log(JSON.stringify([median(0), median(1)]));
