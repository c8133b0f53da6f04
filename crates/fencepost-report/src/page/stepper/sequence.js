// The lower half of the stepper: the steps around the current one, a row each, with messages as arrows between lanes.

/** @import { Run, Step } from './run.js' */
import { element, percent, shape, withAttributes } from './dom.js';
import { isMain, lastIndex } from './run.js';
import { LONG_DELAY, describeStep, seconds } from './words.js';

/** Only these rows exist in the page, so the length of a run does not slow it down. */
const ROWS = 12;
/** The rows that stay visible before and after the current one. */
const CONTEXT = 2;

export class Sequence {
  /**
   * @param {Run} run
   * @param {string} id Unique in the page.
   * @param {(step: Step) => void} pick Is called with the step of a row that was clicked.
   */
  constructor(run, id, pick) {
    this.run = run;
    this.id = id;
    this.pick = pick;
    this.top = -ROWS;
    this.list = withAttributes(element('ol', 'rows'), { 'aria-label': 'The steps around this one' });
    this.graph = withAttributes(element('div', 'graph'), { 'aria-hidden': 'true' });
    const names = run.lanes.map(({ name }) => withAttributes(element('span', '', name), { title: name }));
    const heading = withAttributes(element('div', 'lane-names', ...names), { 'aria-hidden': 'true' });
    const isCrowded = run.lanes.some(({ name }) => name.length * run.lanes.length > 80);
    this.element = element('div', isCrowded ? 'sequence crowded' : 'sequence', heading, element('div', 'body', this.list, this.graph));
    this.element.style.setProperty('--lanes', String(names.length));
    this.element.style.setProperty('--rows', String(ROWS));
  }

  /**
   * @param {Step[]} steps The steps that pass the filter.
   * @param {number} position The index of the current one among them.
   */
  show(steps, position) {
    const isNear = position >= this.top && position < this.top + ROWS;
    const top = isNear ? this.top : 0;
    const wanted = Math.min(Math.max(top, position + CONTEXT + 1 - ROWS), position - CONTEXT);
    this.top = Math.max(Math.min(wanted, steps.length - ROWS), 0);
    const rows = steps.slice(this.top, this.top + ROWS);
    this.list.replaceChildren(...rows.map((step) => this.row(step, step === steps[position])));
    const guides = this.run.lanes.map((_, lane) => shape('line', { class: 'guide', x1: this.x(lane), x2: this.x(lane), y2: '100%' }));
    const marks = rows.map((step, row) => this.mark(rows, row, step === steps[position]));
    this.graph.replaceChildren(shape('svg', {}, ...guides), ...this.bands(rows), shape('svg', {}, ...this.markers(), ...marks));
  }

  /** @param {number} lane */
  x(lane) {
    return percent((lane + 0.5) / this.run.lanes.length);
  }

  /** @param {number} row */
  y(row) {
    return percent((row + 0.5) / ROWS);
  }

  /**
   * @param {Step} step
   * @param {boolean} isCurrent
   */
  row(step, isCurrent) {
    const text = describeStep(this.run, step);
    const classes = `${step.kind} ${isMain(step) ? 'main' : 'minor'}${step.isProof ? ' proof' : ''}`;
    const row = element('li', classes, element('span', 'time', seconds(step.at)), ' ', element('span', 'text', text));
    row.addEventListener('click', () => this.pick(step));
    return withAttributes(row, { title: text, ...(isCurrent && { 'aria-current': 'step' }) });
  }

  /** @param {Step[]} rows */
  bands(rows) {
    // A step that the filter hides lies between two rows.
    const place = (/** @type {number} */ index) => {
      const before = lastIndex(rows, (step) => step.index <= index);
      return (before + (rows[before]?.index === index ? 0.5 : 1)) / ROWS;
    };
    return this.run.lanes.flatMap(({ bands }, lane) => {
      const visible = bands.filter((band) => band.from <= rows[rows.length - 1].index && band.until >= rows[0].index);
      return visible.flatMap(({ kind, from, until }) => {
        const [top, bottom] = [place(from), place(until)];
        if (top === bottom) return [];
        const box = element('div', `band ${kind}`);
        Object.assign(box.style, { left: this.x(lane), top: percent(top), height: percent(bottom - top) });
        return [box];
      });
    });
  }

  /** The ends of arrows, each in two colours. */
  markers() {
    const paths = { message: 'M-8 -3.5L0 0L-8 3.5z', lost: 'M-4 -4L4 4M-4 4L4 -4' };
    return Object.entries(paths).flatMap(([kind, d]) =>
      ['', 'current'].map((state) => {
        const attributes = { id: `${this.id}-${kind}${state}`, orient: 'auto', markerUnits: 'userSpaceOnUse', overflow: 'visible' };
        return shape('marker', attributes, shape('path', { d, class: `${kind} ${state}` }));
      }),
    );
  }

  /**
   * Draws a step as a dot, or as an arrow. A message that has only left ends half way.
   * @param {Step[]} rows
   * @param {number} row
   * @param {boolean} isCurrent
   */
  mark(rows, row, isCurrent) {
    const { kind, lane, peer, at, took } = rows[row];
    const [y, state] = [this.y(row), isCurrent ? 'current' : ''];
    const style = { class: `${kind} ${state}${took > LONG_DELAY ? ' slow' : ''}` };
    if (lane < 0) return shape('line', { class: `across ${kind}`, x2: '100%', y1: y, y2: y });
    if (peer < 0) return shape('circle', { ...style, cx: this.x(lane), cy: y, r: isMain(rows[row]) ? 4.5 : 3 });
    const line = { ...style, x1: this.x(lane), y2: y, ...(kind !== 'late' && { 'marker-end': `url(#${this.id}-${kind}${state})` }) };
    if (kind !== 'message') return shape('line', { ...line, x2: this.x((lane + peer) / 2), y1: y });
    const before = rows.slice(0, row).findLastIndex((step) => step.at <= at - took && step.kind !== 'violation');
    const start = rows[before]?.at === at - took ? before : before + 0.5;
    return shape('line', { ...line, x2: this.x(peer), y1: this.y(start) });
  }
}
