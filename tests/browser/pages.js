// Defines tests of the pages that `tests/reports/browser.rs` writes into the folder `PAGES`.

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { after, test } from 'node:test';
import { launch, open } from './chromium.js';

export const PHONE = { viewport: { width: 375, height: 740 }, hasTouch: true, colorScheme: 'dark' };

export const browser = await launch();
after(() => browser.close());

/** Defines a test of one page, which must neither fail nor ask for anything. */
export function testPage(name, file, options, body) {
  test(name, async () => {
    const { page, problems } = await open(browser, resolve(process.env.PAGES, file), options);
    page.setDefaultTimeout(60_000);
    await body(page);
    assert.deepEqual(problems, []);
    await page.close();
  });
}

export const now = (scope) => scope.getByRole('status').innerText();
export const position = async (scope) => Number(await scope.getByRole('slider').inputValue());
