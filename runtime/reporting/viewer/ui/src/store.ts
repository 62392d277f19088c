import {
  LoadState,
  type Capabilities,
  type Cohort,
  type RunState,
  type Recording,
  type Run,
} from "./api";
import { isFederated } from "./roles";

export type TimeWindow = [from: number, to: number];

/** State shared by all components. */
export interface State {
  recordings: Recording[];
  capabilities: Capabilities;
  /** The displayed recording, as an index into `recordings`. */
  recording: number;
  /** Mutated in place as events arrive. Subscribe to `revision`, which each
   * such update increments. */
  run: Run;
  revision: number;
  /** Whether the playhead follows the end of a live run. */
  following: boolean;
  /** The last processed event; `run.first - 1` at the start. */
  event: number;
  /** Playhead time in nanoseconds; may lie between events. */
  time: number;
  playing: boolean;
  /** Nanoseconds of run time per second of playback. */
  speed: number;
  /** The timeline's visible range. */
  window: TimeWindow;
  /** The time under the pointer in the chart or timeline. */
  hover: number | null;
  /** The selected node, as an index into `run.nodes`. */
  node: number | null;
  /** Event numbers of the displayed causal chain, ascending. */
  chain: number[];
  /** The metrics to plot, one per chart. */
  metrics: string[];
  /** Whether the charts replace the graph and the timeline. */
  expanded: boolean;
  /** The metric of the node colors; "" for activity. */
  colorMetric: string;
  /** The quantity that sets edge widths. */
  edges: "bytes" | "latency";
  /** Whether adjacent nodes are collapsed into groups. */
  grouped: boolean;
  /** Whether the population view replaces the graph. */
  population: boolean;
  /** In that view, the clients at the playhead; null until they have loaded. */
  cohort: Cohort | null;
  /** Counts the user's debugger commands, each of which may switch `exact`. */
  commands: number;
  /** False while a live run's server does not answer. */
  connected: boolean;
  /** The baseline for parameter comparisons. */
  pinned: { recording: number; event: number } | null;
  /** The state of the nodes at the playhead; null until it has loaded. In the
   * population view, it has only the selected node. */
  moment: RunState | null;
  /** Whether the timeline draws messages. */
  arrows: boolean;
  help: boolean;
  /** Whether the time breakdown is open. */
  breakdown: boolean;
  /** Whether the fork dialog is open. */
  forking: boolean;
  /** The current tour step; null outside the tour. */
  tour: number | null;
  error: string;
}

type Key = keyof State;

/** Minimum number of computations in the initial timeline window. */
const initialSteps = 12;
/** Playback time per training step at which single messages can be followed. */
const secondsPerStep = 1.5;
/** Playback time of a whole run at the initial speed, unless it has so few
 * steps that `secondsPerStep` takes less. */
const secondsPerRun = 60;

/** Returns the duration of the first steps, in nanoseconds. */
function openingTime(run: Run): number {
  return Math.max(run.pace * initialSteps, run.opening);
}

/** Returns the playback speed at which single steps can be followed. */
export function stepSpeed(run: Run): number {
  return openingTime(run) / initialSteps / secondsPerStep;
}

/** Returns the initial timeline window and playback speed. `run.pace` is the
 * median time per gradient, and `run.opening` the end of the first steps. */
export function initialView(run: Run): Pick<State, "window" | "speed"> {
  const steps = openingTime(run);
  const isShort = run.state === LoadState.complete && run.end < 2 * steps;
  const to = isShort || run.events === 0 ? run.end * 1.02 : steps;
  return {
    window: [Math.floor(-run.pace / 4), Math.max(Math.ceil(to), 1000)],
    speed: Math.max(stepSpeed(run), run.end / secondsPerRun),
  };
}

/** Returns the metrics to plot initially: the loss, and the test result or, if
 * the run diverged, the gradient norm. */
export function defaultMetrics(run: Run): string[] {
  const { metrics, ended } = run;
  const diverged = ended?.status === "diverged";
  // A federated client's loss per step jumps at the start of each round, so
  // prefer "train_loss", which has one value per evaluation.
  const byRound = isFederated(run) && !diverged;
  const first = (...names: string[]) =>
    names.find((name) => metrics.includes(name)) ?? [];
  const known = [
    first(
      ...(byRound ? ["train_loss"] : []),
      "loss",
      "train_loss",
      "train_backward_loss",
      "steps",
    ),
    diverged
      ? first("norm", "test_loss")
      : first("test_acc", "val_acc", "test_loss", "val_loss", "norm", "waited"),
  ].flat();
  return known.length > 0 ? known : metrics.slice(0, 2);
}

/** Holds the page's state. Panels call `set` to change it, and subscribe to
 * learn which keys have changed. */
export class Store {
  #listeners = new Set<(changed: Set<Key>) => void>();

  constructor(public state: State) {}

  set(change: Partial<State>): void {
    const changed = new Set<Key>();
    for (const key of Object.keys(change) as Key[])
      if (this.state[key] !== change[key]) changed.add(key);
    if (changed.size === 0) return;
    this.state = { ...this.state, ...change };
    for (const listener of [...this.#listeners]) listener(changed);
  }

  /** Calls `listener` after each change; returns an unsubscribe function. */
  subscribe(listener: (changed: Set<Key>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `draw` in the next frame after one of `keys` changes. Returns a
   * function that schedules it explicitly. */
  redraw(keys: Key[], draw: () => void): () => void {
    let scheduled = false;
    const schedule = () => {
      if (scheduled) return;
      scheduled = true;
      requestAnimationFrame(() => {
        scheduled = false;
        draw();
      });
    };
    this.subscribe((changed) => {
      if (keys.some((key) => changed.has(key))) schedule();
    });
    schedule();
    return schedule;
  }
}
