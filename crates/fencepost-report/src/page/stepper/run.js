// Reads the run that `replay/stepper.rs` writes into the page. All times are microseconds.

/**
 * @typedef {object} RunData
 * @property {number} format
 * @property {[name: string, role: string][]} lanes
 * @property {string[]} stepKinds
 * @property {string[]} texts
 * @property {[sincePrevious: number, kind: number, lane: number, text: number, peer?: number, took?: number][]} steps
 * @property {number[]} proof The steps that the worst violation rests on, and that violation.
 * @property {[lane: number, kind: string, text: number, from: number, until: number][]} bands
 * @property {ClockChange[]} clocks
 *
 * @typedef {[lane: number, step: number, at: number, wall: number, monotonic: number, ppm: number, frozen: number]} ClockChange
 *
 * @typedef {object} Step
 * @property {number} index
 * @property {number} at
 * @property {string} kind
 * @property {number} lane The place of the step or the sender of a message; -1 for several machines.
 * @property {string} text
 * @property {number} peer The receiver of a message; -1 for other steps.
 * @property {number} took
 * @property {boolean} isProof
 *
 * @typedef {{ kind: string, text: string, from: number, until: number }} Band A state from one step until another.
 * @typedef {{ name: string, role: string, bands: Band[], clocks: ClockChange[], logs: Step[] }} Lane
 * @typedef {{ lanes: Lane[], steps: Step[], worst: Step | undefined }} Run
 */

export const FORMAT = 1;
const MAIN_KINDS = new Set(['event', 'access', 'fault', 'violation']);

/**
 * @param {RunData} data
 * @returns {Run}
 */
export function readRun(data) {
  const proof = new Set(data.proof);
  /** @type {Lane[]} */
  const lanes = data.lanes.map(([name, role]) => ({ name, role, bands: [], clocks: [], logs: [] }));
  let at = 0;
  const steps = data.steps.map(([passed, kind, lane, text, peer = -1, took = 0], index) => {
    at += passed;
    return { index, at, kind: data.stepKinds[kind], lane, text: data.texts[text], peer, took, isProof: proof.has(index) };
  });
  for (const [lane, kind, text, from, until] of data.bands) lanes[lane].bands.push({ kind, text: data.texts[text], from, until });
  for (const change of data.clocks) lanes[change[0]].clocks.push(change);
  for (const step of steps) if (step.kind === 'log') lanes[step.lane].logs.push(step);
  return { lanes, steps, worst: steps.find((step) => step.isProof && step.kind === 'violation') };
}

/** @param {Step} step */
export function isMain(step) {
  return step.isProof || MAIN_KINDS.has(step.kind);
}

/**
 * Returns the index of the last item that passes the test, or -1. Those that pass have to come first.
 * @template Item
 * @param {Item[]} items
 * @param {(item: Item) => boolean} passes
 */
export function lastIndex(items, passes) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle])) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/**
 * @param {Lane} lane
 * @param {Step} step
 */
export function bandsAt(lane, step) {
  return lane.bands.filter((band) => band.from <= step.index && step.index < band.until);
}

/**
 * Returns the readings of a machine's clocks; `undefined` for a lane of several machines.
 * @param {Lane} lane
 * @param {Step} step
 */
export function clocksAt(lane, step) {
  const change = lane.clocks[lastIndex(lane.clocks, (it) => it[1] <= step.index)];
  if (!change) return undefined;
  const [, , at, wall, monotonic, ppm, frozen] = change;
  const passed = (step.at - at) * (1 + ppm / 1e6);
  return { wall: wall + passed, monotonic: monotonic + (frozen ? 0 : passed) };
}
