import { ask, Progress, type Growth, type Run } from "./api";
import { first_look, first_metric, type Store } from "./store";
import type { Walk } from "./walk";

/** Milliseconds between two looks. */
const interval = { reading: 250, growing: 1500 };

/** Stays at the end of a run that goes on, or no longer. */
export function follow(store: Store): void {
  const { run, following } = store.state;
  store.set({
    following: !following && run.state === Progress.growing,
    playing: false,
  });
}

/** Keeps the page up with a run that goes on, or a recording that is read. */
export class Follower {
  #busy = false;

  constructor(
    private readonly store: Store,
    private readonly walk: Walk,
  ) {
    store.listen((changed) => {
      if (changed.has("run")) this.#later();
    });
    this.#later();
    if (store.state.following) this.#goOn();
  }

  /** Goes to an event as soon as the run that is looked at has come there. */
  async arrive(event: number): Promise<void> {
    const { recording } = this.store.state;
    const is_there = () => {
      const { run } = this.store.state;
      return run.first + run.events > event || run.state === Progress.whole;
    };
    while (this.store.state.recording === recording && !is_there())
      await new Promise((done) => setTimeout(done, 100));
    if (this.store.state.recording === recording)
      await this.walk.go(`goto ${event}`);
  }

  #later(): void {
    const { state } = this.store.state.run;
    if (this.#busy || state === Progress.whole) return;
    this.#busy = true;
    setTimeout(
      () => {
        this.#look()
          .catch(this.walk.fail)
          .finally(() => {
            this.#busy = false;
            this.#later();
          });
      },
      state === Progress.reading ? interval.reading : interval.growing,
    );
  }

  async #look(): Promise<void> {
    const { recording, run } = this.store.state;
    const growth = await ask<Growth>("growth", { recording });
    const is_over =
      growth.state === Progress.whole || growth.edition !== run.edition;
    // What holds for all of it is told once there is all of it.
    const next = is_over ? await ask<Run>("run", { recording }) : null;
    const { state } = this.store;
    if (state.recording !== recording || state.run !== run) return;
    if (next) {
      this.store.set({ run: next, grown: state.grown + 1 });
    } else {
      const is_new = run.events === 0 && growth.events > 0;
      const same = growth.events === run.events && growth.end === run.end;
      Object.assign(run, growth);
      if (!state.metric) this.store.set({ metric: first_metric(run) });
      if (is_new) this.store.set(first_look(run));
      if (!same) this.store.set({ grown: state.grown + 1 });
    }
    if (state.following) this.#goOn();
  }

  #goOn(): void {
    const { run, window, following } = this.store.state;
    const width = window[1] - window[0];
    this.walk.scrub(run.end); // whoever else does that goes elsewhere
    this.store.set({ following: following && run.state !== Progress.whole });
    if (run.end > window[1] - width / 10 || run.end < window[0])
      this.walk.window([run.end - width * 0.85, run.end + width * 0.15]);
  }
}
