// Gives each piece of code a button that copies it.

import { element } from './dom.js';

for (const code of document.querySelectorAll('pre.code')) {
  const button = element('button', 'copy', 'Copy');
  const tell = (/** @type {string} */ result) => () => (button.textContent = result);
  button.addEventListener('click', () => navigator.clipboard.writeText(code.textContent ?? '').then(tell('Copied'), tell('Not copied')));
  // Browsers keep the clipboard from a page that comes over plain HTTP.
  if (window.isSecureContext) code.before(button);
}
