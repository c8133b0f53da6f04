type Several<T> = T | readonly T[];

/** The keys of a try file, and the place and variables with which the program starts. */
export interface Options {
  /** The start command, word by word. */
  program?: readonly string[];
  /** A try file, relative to `cwd`. The other options win over its keys. */
  file?: string;
  /** The folder in which the program starts; by default the current one. */
  cwd?: string | URL;
  /** Variables that are added to those of this process. */
  env?: Readonly<Record<string, string>>;
  /** The request that each copy of a service gets, such as `POST /buy`, or one for each copy. */
  request?: Several<string>;
  /** A command that prepares the data. */
  before?: string;
  /** A command that checks the data after each run. */
  after?: string;
  /** The kinds of faults to try; by default all. With `none`, only other orders are tried. */
  faults?: Several<string>;
  /** The names of known findings that do not fail the test. */
  accept?: Several<string>;
  /** The time limit of the search, such as `5m`. */
  for?: string;
  /** Any other key of a try file. */
  [key: string]: Several<string | number> | boolean | URL | Readonly<Record<string, string>> | undefined;
}

/**
 * Runs `fencepost try`, and returns its report. Throws an error with the story unless all planned runs were done
 * and none did damage.
 *
 * The call blocks, so that a forgotten `await` cannot make a test pass.
 */
export function check(options: Options): string;

/** Like `check`, but does not block. Vitest needs this for a search that takes more than a minute. */
export function checkAsync(options: Options): Promise<string>;
