// Builds elements. Strings always become text nodes, so no name or log line can act as markup.

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {string} className
 * @param {...(Node | string)} children
 */
export function element(tag, className, ...children) {
  const made = document.createElement(tag);
  if (className) made.className = className;
  made.append(...children);
  return made;
}

/**
 * @template {Element} Made
 * @param {Made} made
 * @param {Record<string, string | number>} attributes
 */
export function withAttributes(made, attributes) {
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value));
  return made;
}

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @param {...Node} children
 */
export function shape(tag, attributes, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  made.append(...children);
  return withAttributes(made, attributes);
}

/** @param {number} share */
export function percent(share) {
  return `${(share * 100).toFixed(3)}%`;
}

/**
 * Keeps elements at least as high as they are now, so that the page does not jump at each step.
 * @param {HTMLElement[]} elements
 */
export function keepHeights(elements) {
  const heights = elements.map((it) => it.getBoundingClientRect().height);
  elements.forEach((it, index) => (it.style.minHeight = `${heights[index]}px`));
}
