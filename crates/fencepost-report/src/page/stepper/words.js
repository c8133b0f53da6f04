// Puts times, steps and states into words.

/** @import { Band, Run, Step } from './run.js' */

/** The name of each kind of band in the legend, in the order in which a machine's states are listed. */
export const BAND_NAMES = new Map([
  ['leader', 'leader'],
  ['old-leader', 'replaced leader that may not know it'],
  ['hold', 'thinks it holds the lock'],
  ['overdue', 'still thinks so after its deadline'],
  ['grant', 'has granted the lock'],
  ['lost-grant', 'has lost a grant that still counts'],
  ['dead', 'dead'],
  ['paused', 'paused'],
  ['cut', 'partition'],
  ['far-side', 'its other side'],
  ['disturbed', 'links or disk disturbed'],
]);

/** A message that takes longer than this is late. */
export const LONG_DELAY = 100_000;

/** @param {number} micros */
export function seconds(micros) {
  return `${(Math.round(micros / 1000) / 1000).toFixed(3)}s`;
}

/** @param {number} micros */
function duration(micros) {
  return micros < LONG_DELAY ? `${(micros / 1000).toFixed(1)} ms` : seconds(micros);
}

/**
 * @param {Run} run
 * @param {Step} step
 */
export function describeStep({ lanes }, { kind, lane, peer, text, took, at }) {
  if (kind === 'violation') return `✗ ${text}`;
  if (kind === 'log') return `${lanes[lane].name}: ${text}`;
  if (peer < 0) return text;
  const message = `${lanes[lane].name} → ${lanes[peer].name}: ${text}`;
  if (kind === 'lost') return `${message}, does not arrive`;
  if (kind === 'late') return `${message}, will take ${duration(took)}`;
  return took > LONG_DELAY ? `${message}, sent at ${seconds(at - took)}` : `${message} (${duration(took)})`;
}

/** @param {Band} band */
function isPartition({ kind }) {
  return kind === 'cut' || kind === 'far-side';
}

/**
 * Returns the kind and the text of each state. Several partitions make one state.
 * @param {Band[]} bands
 */
export function describeStates(bands) {
  const order = [...BAND_NAMES.keys()];
  const states = bands.filter((band) => !isPartition(band)).map(({ kind, text }) => ({ kind, text }));
  states.sort((first, second) => order.indexOf(first.kind) - order.indexOf(second.kind));
  const unreachable = new Set(bands.filter(isPartition).map((band) => band.text));
  if (unreachable.size > 0) states.push({ kind: 'cut', text: `cut off from ${[...unreachable].join(', ')}` });
  return states;
}

/**
 * Returns the reading of the wall clock, and a remark if a clock is wrong.
 * @param {{ wall: number, monotonic: number }} clocks
 * @param {number} now
 */
export function describeClocks({ wall, monotonic }, now) {
  const remarks = [];
  if (Math.abs(wall - now) >= 1000) remarks.push(`${seconds(Math.abs(wall - now))} ${wall > now ? 'ahead' : 'behind'}`);
  if (Math.abs(monotonic - now) >= 20_000) remarks.push(`monotonic ${seconds(monotonic)}`);
  return { reading: seconds(wall), remark: remarks.join(', ') };
}
