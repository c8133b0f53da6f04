// The buttons, the slider, the filter, the keys and the legend of the stepper.

/** @import { Run, Step } from './run.js' */
import { element, shape, withAttributes } from './dom.js';
import { isMain } from './run.js';
import { BAND_NAMES } from './words.js';

/**
 * @typedef {'previous' | 'next' | 'previousMain' | 'nextMain' | 'first' | 'last' | 'violation' | 'zoomIn' | 'zoomOut'} Action
 * @typedef {(step: Step) => boolean} Filter
 */

/** @type {Record<string, [plain: Action, withShift?: Action]>} */
const KEYS = {
  ArrowLeft: ['previous', 'previousMain'],
  ArrowUp: ['previous', 'previousMain'],
  ArrowRight: ['next', 'nextMain'],
  ArrowDown: ['next', 'nextMain'],
  Home: ['first'],
  End: ['last'],
  v: ['violation'],
  V: ['violation'],
  '+': ['zoomIn'],
  '=': ['zoomIn'],
  '-': ['zoomOut'],
};

/** @type {[Action, label: string, icon: string][]} */
const BUTTONS = [
  ['previousMain', 'Previous main event', 'M8 3L3 8l5 5M13 3L8 8l5 5'],
  ['previous', 'Previous step', 'M10 3L5 8l5 5'],
  ['next', 'Next step', 'M6 3l5 5-5 5'],
  ['nextMain', 'Next main event', 'M3 3l5 5-5 5M8 3l5 5-5 5'],
  ['zoomOut', 'Show more time', 'M7 2a5 5 0 100 10A5 5 0 007 2M11 11l3 3M5 7h4'],
  ['zoomIn', 'Show less time', 'M7 2a5 5 0 100 10A5 5 0 007 2M11 11l3 3M5 7h4M7 5v4'],
];

/**
 * Returns the action of a key; `undefined` if the key is meant for the browser, the filter or the slider.
 * @param {KeyboardEvent} event
 */
export function actionOf(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target instanceof HTMLSelectElement) return undefined;
  if (event.target instanceof HTMLInputElement && ['ArrowUp', 'ArrowDown'].includes(event.key)) return undefined;
  const actions = KEYS[event.key];
  return (event.shiftKey && actions?.[1]) || actions?.[0];
}

/**
 * Returns the choices of the filter. Each has at least one step.
 * @param {Run} run
 * @returns {[label: string, Filter][]}
 */
function filtersOf({ lanes, steps }) {
  /** @type {[string, Filter][]} */
  const filters = [
    ['All steps', () => true],
    ['Main events', isMain],
  ];
  if (lanes.some((lane) => lane.logs.length > 0)) filters.push(['Log lines', (step) => step.kind === 'log' || step.kind === 'violation']);
  lanes.forEach(({ name }, lane) => filters.push([`Only ${name}`, (step) => step.lane === lane || step.peer === lane || step.lane < 0]));
  return filters.filter(([, passes]) => steps.some(passes));
}

/**
 * @param {Run} run
 * @param {{ act: (action: Action) => void, moveTo: (position: number) => void, filter: (passes: Filter) => void }} stepper
 */
export function toolbar(run, stepper) {
  const buttons = BUTTONS.map(([action, label, d]) => {
    const button = element('button', '', shape('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, shape('path', { d })));
    button.addEventListener('click', () => stepper.act(action));
    return withAttributes(button, { 'aria-label': label, title: label });
  });
  const violation = withAttributes(element('button', 'to-violation', '✗ Violation'), { 'aria-label': 'Go to the violation' });
  violation.addEventListener('click', () => stepper.act('violation'));
  const slider = withAttributes(element('input', ''), { type: 'range', min: 1, 'aria-label': 'Step' });
  slider.addEventListener('input', () => stepper.moveTo(slider.valueAsNumber - 1));
  const filters = filtersOf(run);
  const select = withAttributes(element('select', '', ...filters.map(([label]) => element('option', '', label))), { 'aria-label': 'Steps to show' });
  select.addEventListener('change', () => stepper.filter(filters[select.selectedIndex][1]));
  const parts = [...buttons.slice(0, 4), ...(run.worst ? [violation] : []), slider, select, ...buttons.slice(4)];
  return { element: element('div', 'toolbar', ...parts), slider };
}

/**
 * Explains the bands that occur in this run, and the keys.
 * @param {Run} run
 */
export function legend({ lanes, steps, worst }) {
  const kinds = new Set(lanes.flatMap((lane) => lane.bands.map((band) => band.kind)));
  const entries = [...BAND_NAMES].filter(([kind]) => kinds.has(kind)).map(([kind, name]) => [`band ${kind}`, name]);
  if (steps.some((step) => step.kind === 'access')) entries.push(['mark access', 'read or write']);
  if (worst) entries.push(['mark violation', 'violation'], ['proof', 'evidence for it']);
  const keys = [['← →', 'step'], ['Shift ← →', 'main events'], ['+ -', 'zoom'], ...(worst ? [['V', 'violation']] : [])];
  return element(
    'div',
    'key-to-signs',
    ...entries.map(([classes, name]) => element('span', '', element('i', classes), name)),
    ...(lanes.some((lane) => lane.role === 'probe') ? [element('span', '', 'probe: a client that asks for the lock after the faults')] : []),
    element('span', 'keys', ...keys.map(([key, name]) => element('span', '', element('kbd', '', key), ` ${name}`))),
  );
}
