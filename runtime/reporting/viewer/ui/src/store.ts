import {
  Progress,
  type Abilities,
  type Moment,
  type Recording,
  type Run,
} from "./api";

export type Window = [from: number, to: number];

/** All that the parts of the page have in common. */
export interface State {
  recordings: Recording[];
  can: Abilities;
  recording: number;
  /** Grows in place while its run goes on; `grown` says when. */
  run: Run;
  grown: number;
  /** Whether the playhead stays at the end of a run that goes on. */
  following: boolean;
  /** The event handled last; the one before the first is the start. */
  event: number;
  /** Where the playhead stands; on the way from one event to the next while
   * the run plays. */
  time: number;
  playing: boolean;
  /** Nanoseconds of the run that pass in a second. */
  speed: number;
  /** What the timeline shows. */
  window: Window;
  /** What the mouse points at, on any of the pictures. */
  hover: number | null;
  node: number | null;
  /** The event whose causes are shown, and these, ascending. */
  chain: number[];
  /** The curve, and what nodes are coloured by ("": what they do). */
  metric: string;
  colour: string;
  /** What the width of edges tells. */
  edges: "bytes" | "way";
  /** Whether many nodes are drawn as few groups. */
  grouped: boolean;
  /** A moment to compare others with. */
  pinned: { recording: number; event: number } | null;
  moment: Moment | null;
  arrows: boolean;
  help: boolean;
  /** Whether somebody writes what shall be different from here on. */
  forking: boolean;
  /** The step of the tour. */
  tour: number | null;
  problem: string;
}

type Key = keyof State;

/** Steps that the timeline shows at first. */
const steps_seen = 12;
/** Seconds that a step takes on the screen at first. */
const step_seconds = 1.5;

/** The beginning of a run, at a speed at which one sees what happens. */
export function first_look(run: Run): Pick<State, "window" | "speed"> {
  const steps = run.pace * steps_seen;
  const to =
    run.state === Progress.whole ? Math.min(run.end * 1.02, steps) : steps;
  return {
    window: [Math.floor(-run.pace / 4), Math.max(Math.ceil(to), 1000)],
    speed: run.pace / step_seconds,
  };
}

/** The curve that a run is shown with first. */
export function first_metric(run: Run): string {
  const known = ["loss", "test_loss", "train_loss", "steps"].find((x) =>
    run.metrics.includes(x),
  );
  return known ?? run.metrics[0] ?? "";
}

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

  /** Calls `listener` after changes; returns what ends that. */
  listen(listener: (changed: Set<Key>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `draw` in the next frame after a change of one of these. */
  redraw(keys: Key[], draw: () => void): () => void {
    let asked = false;
    const later = () => {
      if (asked) return;
      asked = true;
      requestAnimationFrame(() => {
        asked = false;
        draw();
      });
    };
    this.listen((changed) => {
      if (keys.some((key) => changed.has(key))) later();
    });
    later();
    return later;
  }
}
