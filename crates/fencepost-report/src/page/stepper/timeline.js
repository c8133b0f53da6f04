// The upper half of the stepper: a lane for each machine in true time, with its state and clock at the current step.

/** @import { Lane, Run, Step } from './run.js' */
import { element, percent, withAttributes } from './dom.js';
import { bandsAt, clocksAt, lastIndex } from './run.js';
import { describeClocks, describeStates, seconds } from './words.js';

/** Bands and marks that are closer than this share of the width are drawn once. */
const RESOLUTION = 1 / 400;
const SHORTEST_VIEW = 5000;

/** @param {Lane} lane */
function machineRow(lane) {
  const name = withAttributes(element('div', 'name', lane.name), { role: 'rowheader', title: `${lane.name} (${lane.role})` });
  const track = withAttributes(element('div', 'track'), { 'aria-hidden': 'true' });
  const [state, clock, log] = ['state', 'clock', 'last-log'].map((it) => withAttributes(element('div', it), { role: 'cell' }));
  const row = element('div', `machine ${lane.role}`, name, track, state, clock, ...(lane.logs.length > 0 ? [log] : []));
  return { lane, row: withAttributes(row, { role: 'row' }), track, state, clock, log };
}

export class Timeline {
  /**
   * @param {Run} run
   * @param {(at: number) => void} seek Is called with the time under the pointer.
   */
  constructor(run, seek) {
    this.run = run;
    this.first = run.steps[0].at;
    this.length = Math.max(run.steps[run.steps.length - 1].at - this.first, SHORTEST_VIEW);
    this.marks = run.steps.filter((step) => step.kind === 'access' || step.kind === 'violation');
    this.rows = run.lanes.map(machineRow);
    this.axis = withAttributes(element('div', 'axis'), { 'aria-hidden': 'true' });
    this.cursors = [...this.rows, this.axis].map(() => element('div', 'cursor'));
    const headings = [element('div', 'name', 'machine'), this.axis, element('div', 'state', 'state at this step'), element('div', 'clock', 'its clock')];
    headings.forEach((it) => withAttributes(it, { role: 'columnheader' }));
    const head = withAttributes(element('div', 'machine heading', ...headings), { role: 'row' });
    this.element = element('div', 'machines', head, ...this.rows.map((it) => it.row));
    withAttributes(this.element, { role: 'table', 'aria-label': 'The machines at this step' });
    /** The first instant that the lanes show, and the time that they span. */
    this.start = this.first;
    this.span = this.length;
    this.now = this.first;
    for (const track of [this.axis, ...this.rows.map((it) => it.track)]) this.listen(track, seek);
    this.frameProof();
  }

  /**
   * @param {HTMLElement} track
   * @param {(at: number) => void} seek
   */
  listen(track, seek) {
    /** @param {PointerEvent} event */
    const follow = (event) => {
      const { left, width } = track.getBoundingClientRect();
      seek(this.start + this.span * Math.min(Math.max((event.clientX - left) / width, 0), 1));
    };
    track.addEventListener('pointerdown', (event) => {
      track.setPointerCapture(event.pointerId);
      // A finger may be about to scroll the page.
      if (event.pointerType !== 'touch') follow(event);
    });
    track.addEventListener('pointermove', (event) => track.hasPointerCapture(event.pointerId) && follow(event));
    track.addEventListener('pointerup', (event) => event.pointerType === 'touch' && follow(event));
  }

  /** Shows the time from the first cause of the worst violation, or else the first ten seconds. */
  frameProof() {
    const { steps, worst } = this.run;
    if (!worst) return this.view(this.first, 10_000_000);
    const from = steps[steps.findIndex((step) => step.isProof)].at;
    const span = Math.max((worst.at - from) * 1.4, SHORTEST_VIEW);
    this.view(worst.at - span * 0.8, span);
  }

  /** @param {number} factor Above 1, less time is shown. The current step keeps its place. */
  zoom(factor) {
    const span = Math.min(Math.max(this.span / factor, SHORTEST_VIEW), this.length);
    this.view(this.now - span * this.share(this.now), span);
  }

  /** @param {number} at */
  share(at) {
    return (at - this.start) / this.span;
  }

  /**
   * @param {number} start
   * @param {number} span
   */
  view(start, span) {
    this.span = Math.min(span, this.length);
    this.start = Math.min(Math.max(start, this.first), this.first + this.length - this.span);
    this.axis.replaceChildren(...this.ticks(), this.cursors[this.rows.length]);
    this.rows.forEach(({ lane, track }, index) => track.replaceChildren(...this.bands(lane), ...this.marksOn(index), this.cursors[index]));
    this.placeCursors();
  }

  placeCursors() {
    for (const cursor of this.cursors) cursor.style.left = percent(this.share(this.now));
  }

  ticks() {
    const power = 10 ** Math.floor(Math.log10(this.span / 6));
    const distance = power * ([1, 2, 5].find((it) => it * power >= this.span / 6) ?? 10);
    const ticks = [];
    for (let at = Math.ceil(this.start / distance) * distance; this.share(at) < 0.93; at += distance) {
      const tick = element('span', 'tick', `${at / 1e6}s`);
      tick.style.left = percent(this.share(at));
      ticks.push(tick);
    }
    return ticks;
  }

  /** @param {Lane} lane */
  bands(lane) {
    /** @type {{ kind: string, text: string, left: number, right: number }[]} */
    const boxes = [];
    /** @type {Map<string, (typeof boxes)[number]>} */
    const latest = new Map();
    for (const { kind, text, from, until } of lane.bands) {
      const left = Math.max(this.share(this.run.steps[from].at), 0);
      const right = Math.min(this.share(this.run.steps[until]?.at ?? Infinity), 1);
      if (left > right) continue;
      const before = latest.get(kind);
      // A narrow band that ends where the previous one ends would only cover it.
      if (before && right - left < RESOLUTION && Math.abs(right - before.right) < RESOLUTION) continue;
      boxes.push({ kind, text, left, right });
      latest.set(kind, boxes[boxes.length - 1]);
    }
    return boxes.map(({ kind, text, left, right }) => {
      const isLabelled = ['hold', 'grant', 'lost-grant'].includes(kind) && right - left > 0.06;
      const box = element('div', `band ${kind}`, (isLabelled && text.match(/#\d+/)?.[0]) || '');
      Object.assign(box.style, { left: percent(left), width: percent(right - left) });
      return withAttributes(box, { title: text });
    });
  }

  /** @param {number} lane */
  marksOn(lane) {
    const marks = [];
    let taken = -1;
    for (const step of this.marks) {
      const left = this.share(step.at);
      const isOwn = step.lane === lane && left - taken >= RESOLUTION;
      if (left < 0 || left > 1 || !(isOwn || step.kind === 'violation')) continue;
      if (isOwn) taken = left;
      marks.push(element('div', `mark ${step.kind}`));
      marks[marks.length - 1].style.left = percent(left);
    }
    return marks;
  }

  /** @param {Step} step */
  show(step) {
    this.now = step.at;
    const share = this.share(step.at);
    if (share < 0 || share > 1) this.view(step.at - this.span / 2, this.span);
    this.placeCursors();
    for (const { lane, state, clock, log } of this.rows) {
      state.replaceChildren(...describeStates(bandsAt(lane, step)).flatMap(({ kind, text }) => [element('span', `is-${kind}`, text), ' ']));
      const clocks = clocksAt(lane, step);
      const { reading, remark } = clocks ? describeClocks(clocks, step.at) : { reading: '', remark: '' };
      clock.replaceChildren(reading, ' ', element('small', '', remark));
      clock.classList.toggle('is-wrong', remark !== '');
      const line = lane.logs[lastIndex(lane.logs, (it) => it.index <= step.index)];
      log.textContent = log.title = line ? `${seconds(line.at)}  ${line.text}` : '';
    }
  }
}
