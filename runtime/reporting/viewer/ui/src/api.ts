// What the program answers: runtime/reporting/viewer/README.md says what the fields mean.
// Times are nanoseconds on the run's clock; nodes are places in `Run.nodes`.

export interface RunNode {
  id: number;
  role: string;
  name: string;
  events: number;
}

/** From, to, messages, their bytes, and how long one takes. */
export type Edge = [number, number, number, number, number];

/** What is left to read of a recording. */
export enum Progress {
  reading,
  /** Its run goes on. */
  growing,
  whole,
}

/** What changes while a run goes on, or its recording is read. */
export interface Growth {
  edition: number;
  state: Progress;
  events: number;
  end: number;
  pace: number;
  kinds: string[];
  metrics: string[];
}

export interface Run extends Growth {
  name: string;
  file: string;
  scenario: Record<string, string>;
  clock: string;
  seed: string;
  level: string;
  ended: { code: number; text: string } | null;
  problem: string;
  first: number;
  nodes: RunNode[];
  edges: Edge[];
}

export interface Recording {
  name: string;
  file: string;
}

/** What the program can do besides showing recordings. */
export interface Abilities {
  exact: boolean;
  fork: boolean;
  tour: boolean;
  predict: boolean;
}

export enum Doing {
  idle,
  computing,
  waiting,
  down,
}

/** Begin, end, what, and whom a node waits for (-1: nobody). */
export type Stretch = [number, number, Doing, number];

export interface Lane {
  node: number;
  stretches?: Stretch[];
  shades?: string;
}

export interface Lanes {
  from: number;
  to: number;
  lanes: Lane[];
}

/** Number, kind, source (-1: none), node, begin, time, cause. */
export type Passing = [
  number,
  number,
  number,
  number,
  number,
  number,
  number | null,
];

export interface Traffic {
  from: number;
  to: number;
  total: number;
  messages: number;
  whole: boolean;
  events: Passing[];
}

/** Doing, whom it waits for, step, messages on their way to it, last event. */
export type NodeMoment = [Doing, number, number, number, number | null];

export interface Moment {
  event: number | null;
  time: number;
  nodes: NodeMoment[];
  values?: (number | null)[];
}

export interface Curves {
  times: number[];
  curves: { node: number | null; values: (number | null)[] }[];
  spread: { low: number[]; middle: number[]; high: number[] };
}

export interface Layer {
  name: string;
  shape: number[];
  norm: number | null;
  min: number | null;
  max: number | null;
  no_numbers: number;
  histogram: number[];
  distance?: number | null;
  values?: (number | null)[];
}

export interface Layers {
  event: number;
  step: number;
  exact: boolean;
  layers: Layer[];
}

export interface Predictions {
  event: number;
  exact: boolean;
  shape: number[];
  samples: {
    pixels: number[] | null;
    target: number;
    /** The likeliest, with their shares. */
    classes?: [number, number][];
    output?: number;
  }[];
  maps: {
    layer: string;
    height: number;
    width: number;
    maps: number[][];
  } | null;
}

export interface RunEvent {
  sequence: number;
  time: number;
  kind: string;
  source: number;
  destination: number;
  step: number;
  version: number;
  staleness: number | null;
  bytes: number;
  node_step: number;
  loss: number | null;
  norm: number | null;
  cause: number | null;
  sent: number | null;
}

export interface Told {
  position: number;
  text: string;
  // What `replay --json` prints for the command.
  answer: Record<string, unknown> & { event?: RunEvent | null; note?: string };
}

const token = new URLSearchParams(location.search).get("token") ?? "";

export class ProgramGone extends Error {}

export async function ask<T>(view: string, question: object): Promise<T> {
  let answer: Response;
  try {
    answer = await fetch(`/api/1/${view}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(question),
    });
  } catch {
    throw new ProgramGone("The program has ended; start it again.");
  }
  if (answer.ok) return (await answer.json()) as T;
  const text = await answer.text();
  let told = text.trim();
  try {
    told = (JSON.parse(text) as { error: string }).error;
  } catch {
    // The server refuses in plain text.
  }
  throw new Error(told);
}

/** Asks the same view again and again: the last question counts, and there is
 * never more than one on its way. */
export class Asker<T> {
  #busy = false;
  #next: object | undefined;

  constructor(
    private readonly view: string,
    private readonly take: (answer: T, question: object) => void,
    private readonly fail: (problem: unknown) => void,
  ) {}

  ask(question: object): void {
    this.#next = question;
    if (!this.#busy) void this.#go();
  }

  async #go(): Promise<void> {
    this.#busy = true;
    while (this.#next) {
      const question = this.#next;
      this.#next = undefined;
      try {
        const answer = await ask<T>(this.view, question);
        this.take(answer, question);
      } catch (problem) {
        this.fail(problem);
      }
    }
    this.#busy = false;
  }
}
