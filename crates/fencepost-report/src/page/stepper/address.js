// Keeps the page's address at the step that the reader looks at: `#story-5:37` is step 37 of the story `story-5`.

/** Browsers limit how often a page may change its address, and a slider moves many times a second. */
const ADDRESS_DELAY_MILLIS = 150;
let addressTimer = 0;

/**
 * @param {string} story
 * @param {number} index
 */
export function showInAddress(story, index) {
  window.clearTimeout(addressTimer);
  addressTimer = window.setTimeout(() => history.replaceState(null, '', `#${story}:${index + 1}`), ADDRESS_DELAY_MILLIS);
}

/**
 * Calls `follow` now and after each link, with the story and the index of the step that the address names.
 * @param {(story: string, index: number | undefined) => void} follow
 */
export function onAddress(follow) {
  const read = () => {
    window.clearTimeout(addressTimer);
    const [story, step] = location.hash.slice(1).split(':');
    follow(story, /^\d+$/.test(step ?? '') ? Number(step) - 1 : undefined);
  };
  window.addEventListener('hashchange', read);
  read();
}

/**
 * Opens the sections around an element, and scrolls to it.
 * @param {Element} target
 */
export function reveal(target) {
  for (let section = target.closest('details'); section; section = section.parentElement?.closest('details') ?? null) section.open = true;
  target.scrollIntoView({ behavior: 'instant' });
}
