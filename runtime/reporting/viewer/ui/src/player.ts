import {
  Asker,
  Progress,
  type Lanes,
  type Passing,
  type Stretch,
  type Traffic,
} from "./api";
import type { Store } from "./store";
import type { Walk } from "./walk";

/** Seconds on the screen that are asked for at once. */
const ahead = 4;
/** A message is seen for so many seconds at least, however quick it is. */
export const flight = 0.5;
const passing = 1500;

interface Part {
  from: number;
  to: number;
  events: Passing[];
  stretches: Map<number, Stretch[]>;
}

/** Lets the run pass, and knows what is on its way meanwhile. */
export class Player {
  #parts: Part[] = [];
  #wanted = Number.NEGATIVE_INFINITY;
  #coming: { traffic?: Traffic; lanes?: Lanes } = {};
  #traffic: Asker<Traffic>;
  #lanes: Asker<Lanes>;
  #last = 0;
  #told = 0;
  /** Of the last second, for whoever measures. */
  frames = 0;

  constructor(
    private readonly store: Store,
    private readonly walk: Walk,
  ) {
    this.#traffic = new Asker<Traffic>(
      "traffic",
      (traffic) => this.#take({ traffic }),
      walk.fail,
    );
    this.#lanes = new Asker<Lanes>(
      "lanes",
      (lanes) => this.#take({ lanes }),
      walk.fail,
    );
    store.listen((changed) => {
      if (changed.has("run") || changed.has("speed")) this.#forget();
      if (changed.has("playing") && store.state.playing) this.#begin();
    });
  }

  toggle(): void {
    const { playing, time, run } = this.store.state;
    if (!playing && time >= run.end) this.walk.scrub(0);
    this.store.set({ playing: !playing, following: false, problem: "" });
  }

  /** Events whose messages are seen at a time. */
  passing(time: number): Passing[] {
    return this.#part(time)?.events ?? [];
  }

  /** What a node does at a time, if that is known so exactly. */
  doing(node: number, time: number): Stretch | undefined {
    const all = this.#part(time)?.stretches.get(node);
    if (!all) return undefined;
    let low = 0;
    let high = all.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((all[middle] as Stretch)[1] > time) high = middle;
      else low = middle + 1;
    }
    return all[low];
  }

  #part(time: number): Part | undefined {
    return this.#parts.find((x) => time >= x.from && time < x.to);
  }

  #forget(): void {
    this.#parts = [];
    this.#coming = {};
    this.#wanted = Number.NEGATIVE_INFINITY;
  }

  #begin(): void {
    this.#forget();
    this.#last = performance.now();
    requestAnimationFrame(this.#frame);
  }

  #frame = (now: number): void => {
    const { playing, speed, run, window } = this.store.state;
    if (!playing) return;
    // Who comes back to the page has not missed minutes.
    const passed = Math.min((now - this.#last) / 1000, 0.1);
    this.#last = now;
    const from = this.store.state.time;
    this.#fetch(from);
    // The first part is waited for.
    const time =
      this.#parts.length === 0
        ? from
        : Math.min(from + passed * speed, run.end);
    ++this.frames;
    if (now - this.#told > 120 || time === run.end) {
      this.#told = now;
      this.walk.follow(time);
    } else this.store.set({ time });
    const width = window[1] - window[0];
    if (time > window[1] - width / 5 && window[1] < run.end)
      this.walk.window([time - width / 5, time + (width * 4) / 5]);
    if (time >= run.end)
      this.store.set({
        playing: false,
        following: run.state === Progress.growing,
      });
    else requestAnimationFrame(this.#frame);
  };

  #fetch(time: number): void {
    const { recording, run, speed } = this.store.state;
    const last = this.#parts.at(-1);
    const from = last ? last.to : Math.floor(time);
    if (this.#wanted === from || (last && last.to - time > (speed * ahead) / 2))
      return;
    this.#wanted = from;
    const to = from + Math.max(2, Math.ceil(speed * ahead));
    const begin = from - Math.ceil(speed * flight);
    this.#traffic.ask({ recording, from: begin, to, limit: passing });
    this.#lanes.ask({
      recording,
      from,
      to,
      count: Math.min(run.nodes.length, 2000) || 1,
      columns: 600,
    });
  }

  #take(answer: { traffic?: Traffic; lanes?: Lanes }): void {
    this.#coming = { ...this.#coming, ...answer };
    const { traffic, lanes } = this.#coming;
    if (
      !traffic ||
      !lanes ||
      lanes.from !== this.#wanted ||
      traffic.to !== lanes.to
    )
      return;
    const stretches = new Map<number, Stretch[]>();
    for (const lane of lanes.lanes)
      if (lane.stretches) stretches.set(lane.node, lane.stretches);
    this.#parts = [
      ...this.#parts.slice(-1),
      { from: lanes.from, to: lanes.to, events: traffic.events, stretches },
    ];
    this.#coming = {};
  }
}
