// Turns each `figure.stepper` of the page into a stepper, and keeps its parts at the same step.

/** @import { Action, Filter } from './controls.js' */
/** @import { Run, Step } from './run.js' */
import { onAddress, reveal, showInAddress } from './address.js';
import { actionOf, legend, toolbar } from './controls.js';
import { element, keepHeights, withAttributes } from './dom.js';
import { FORMAT, isMain, lastIndex, readRun } from './run.js';
import { Sequence } from './sequence.js';
import { Timeline } from './timeline.js';
import { describeStep, seconds } from './words.js';

class Stepper {
  /**
   * @param {HTMLElement} figure
   * @param {Run} run
   * @param {string} id
   */
  constructor(figure, run, id) {
    this.run = run;
    this.figure = figure;
    /** The element that the address of the page names for this run. */
    this.story = figure.closest('article[id]') ?? withAttributes(figure, { id: `${id}-run` });
    /** The steps that pass the filter. */
    this.steps = run.steps;
    this.position = run.worst?.index ?? 0;
    this.timeline = new Timeline(run, (at) => this.seek(at));
    this.sequence = new Sequence(run, id, (step) => this.moveTo(this.positionOf(step)));
    this.toolbar = toolbar(run, this);
    this.now = withAttributes(element('p', 'now'), { role: 'status' });
    /** The elements whose height depends on the step. */
    this.growing = [this.now, ...this.timeline.rows.map((it) => it.row)];
    this.show();
    figure.prepend(this.toolbar.element, this.timeline.element, this.now, this.sequence.element, legend(run));
    withAttributes(figure, { tabindex: 0, 'aria-label': 'The run, step by step. The arrow keys move through it.' });
    figure.addEventListener('keydown', (event) => this.press(event));
    window.addEventListener('resize', () => this.growing.forEach((it) => (it.style.minHeight = '')));
  }

  /** @param {KeyboardEvent} event */
  press(event) {
    const action = actionOf(event);
    if (!action) return;
    event.preventDefault();
    this.act(action);
  }

  /** @param {Action} action */
  act(action) {
    const { position, steps, run } = this;
    const actions = {
      previous: () => this.moveTo(position - 1),
      next: () => this.moveTo(position + 1),
      previousMain: () => this.moveTo(this.mainFrom(position, -1)),
      nextMain: () => this.moveTo(this.mainFrom(position, 1)),
      first: () => this.moveTo(0),
      last: () => this.moveTo(steps.length - 1),
      violation: () => run.worst && this.moveTo(this.positionOf(run.worst)),
      zoomIn: () => this.timeline.zoom(2),
      zoomOut: () => this.timeline.zoom(1 / 2),
    };
    actions[action]();
  }

  /**
   * @param {number} position
   * @param {1 | -1} direction
   */
  mainFrom(position, direction) {
    let next = position + direction;
    while (this.steps[next] && !isMain(this.steps[next])) next += direction;
    return next;
  }

  /** @param {Step} step A step that the filter hides has the position of the one before it. */
  positionOf(step) {
    return lastIndex(this.steps, (it) => it.index <= step.index);
  }

  /** @param {number} at */
  seek(at) {
    const before = lastIndex(this.steps, (step) => step.at <= at);
    const distance = (/** @type {number} */ position) => Math.abs((this.steps[position]?.at ?? Infinity) - at);
    // A step beyond the edge would move the lanes away under the pointer.
    const isInView = (/** @type {number} */ position) => Math.abs(this.timeline.share(this.steps[position]?.at ?? Infinity) - 0.5) <= 0.5;
    const [nearest] = [before, before + 1].filter(isInView).sort((first, second) => distance(first) - distance(second));
    if (nearest !== undefined) this.moveTo(nearest);
  }

  /** @param {Filter} passes */
  filter(passes) {
    const current = this.steps[this.position];
    this.steps = this.run.steps.filter(passes);
    this.moveTo(this.positionOf(current));
  }

  /** @param {number} position */
  moveTo(position) {
    keepHeights(this.growing);
    this.position = Math.min(Math.max(position, 0), this.steps.length - 1);
    this.show();
    showInAddress(this.story.id, this.steps[this.position].index);
  }

  /** @param {number | undefined} index The step to show; `undefined` for the violation. */
  open(index) {
    reveal(this.story);
    const step = index === undefined ? this.run.worst : this.run.steps[index];
    if (step) this.position = Math.max(this.positionOf(step), 0);
    this.show();
    this.figure.focus({ preventScroll: true });
  }

  show() {
    const { position, steps } = this;
    const step = steps[position];
    const count = `step ${(position + 1).toLocaleString('en')} of ${steps.length.toLocaleString('en')}`;
    const text = element('span', `text ${step.kind}`, describeStep(this.run, step));
    this.now.replaceChildren(element('strong', 'time', seconds(step.at)), ' ', text, ' ', element('span', 'count', count));
    withAttributes(this.toolbar.slider, { max: steps.length, 'aria-valuetext': `${seconds(step.at)}, ${count}` });
    this.toolbar.slider.valueAsNumber = position + 1;
    this.timeline.show(step);
    this.sequence.show(steps, position);
  }
}

const figures = [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('figure.stepper'))];
/** @type {Map<HTMLElement, Stepper | undefined>} */
const steppers = new Map();

/**
 * Returns the stepper of a figure, which is built at its first use.
 * @param {HTMLElement} figure
 */
function stepperOf(figure) {
  if (!steppers.has(figure)) {
    const data = JSON.parse(figure.querySelector('script')?.text ?? '{}');
    const id = `stepper-${figures.indexOf(figure)}`;
    // A story that a later version has stored still has its sentences.
    steppers.set(figure, data.format === FORMAT ? new Stepper(figure, readRun(data), id) : undefined);
  }
  return steppers.get(figure);
}

function buildOpened() {
  figures.filter((figure) => !figure.closest('details:not([open])')).forEach(stepperOf);
}

buildOpened();
// This event does not bubble.
document.addEventListener('toggle', buildOpened, { capture: true });
onAddress((story, index) => {
  const figure = figures.find((it) => (it.closest('article[id]') ?? it).id === story);
  if (figure && story) stepperOf(figure)?.open(index);
});
// The only stepper of a page needs no focus, except for the keys that scroll the page.
document.addEventListener('keydown', (event) => {
  const isForStepper = event.target === document.body && !['ArrowUp', 'ArrowDown', 'Home', 'End'].includes(event.key);
  if (isForStepper && figures.length === 1) stepperOf(figures[0])?.press(event);
});
