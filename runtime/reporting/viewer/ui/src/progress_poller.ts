import { request, LoadState, type RunProgress, type Run } from "./api";
import { initialView, defaultMetrics, type Store } from "./store";
import type { Cursor } from "./cursor";

/** Polling intervals in milliseconds. */
const interval = { reading: 250, growing: 1500 };

/** Toggles following the latest event of a live run. */
export function toggleFollow(store: Store): void {
  const { run, following } = store.state;
  store.set({
    following: !following && run.state === LoadState.growing,
    playing: false,
  });
}

/** Polls the viewer's server for new events, while the server is `reading` a
 * recording or a live run's recording is `growing`. */
export class ProgressPoller {
  #busy = false;
  /** Whether the recording was still loading when the page opened. The server
   * can tell whether a run is live only after loading it. */
  #mayBeLive: boolean;

  constructor(
    private readonly store: Store,
    private readonly cursor: Cursor,
  ) {
    this.#mayBeLive = store.state.run.state === LoadState.reading;
    store.subscribe((changed) => {
      if (changed.has("run")) this.#schedule();
    });
    this.#schedule();
    if (store.state.following) this.#seekToEnd();
  }

  /** Seeks to an event once the current recording contains it. */
  async seekWhenAvailable(event: number): Promise<void> {
    const { recording } = this.store.state;
    const isAvailable = () => {
      const { run } = this.store.state;
      return run.first + run.events > event || run.state === LoadState.complete;
    };
    while (this.store.state.recording === recording && !isAvailable())
      await new Promise((resolve) => setTimeout(resolve, 100));
    if (this.store.state.recording === recording)
      await this.cursor.go(`goto ${event}`);
  }

  #schedule(): void {
    const { state } = this.store.state.run;
    if (this.#busy || state === LoadState.complete) return;
    this.#busy = true;
    setTimeout(
      () => {
        this.#poll()
          .then(() => this.store.set({ connected: true }))
          .catch((error: unknown) => {
            // A run that is killed takes its viewer's server with it.
            this.store.set({ connected: false, following: false });
            this.cursor.onError(error);
          })
          .finally(() => {
            this.#busy = false;
            this.#schedule();
          });
      },
      state === LoadState.reading ? interval.reading : interval.growing,
    );
  }

  async #poll(): Promise<void> {
    const { recording, run } = this.store.state;
    const progress = await request<RunProgress>("growth", { recording });
    // The edition changes when the parts of a multi-process run are merged.
    const needsReload =
      progress.state === LoadState.complete || progress.edition !== run.edition;
    // Totals, such as edge traffic, need the complete recording.
    const next = needsReload ? await request<Run>("run", { recording }) : null;
    const { state } = this.store;
    // The user may have opened another recording during the requests.
    if (state.recording !== recording || state.run !== run) return;
    const hadDefaults = state.metrics.join() === defaultMetrics(run).join();
    const before = initialView(run);
    if (next) {
      this.store.set({ run: next, revision: state.revision + 1 });
    } else {
      const same = progress.events === run.events && progress.end === run.end;
      // Update in place, because a new `run` object would reset the graph's
      // layout, the timeline's scroll position and the player's prefetched
      // data.
      Object.assign(run, progress);
      if (!same) this.store.set({ revision: state.revision + 1 });
    }
    // The default speed and window depend on the step time, which is unknown
    // until the first steps are recorded. Update them, unless the user has
    // changed them.
    const { speed, window } = initialView(next ?? run);
    if (state.speed === before.speed) this.store.set({ speed });
    const shown = state.window.join();
    if (shown === before.window.join() && shown !== window.join())
      this.store.set({ window });
    // A live run reports its metrics one by one, so the default charts change
    // too. Keep charts that the user has chosen.
    const metrics = defaultMetrics(next ?? run);
    if (hadDefaults && metrics.join() !== state.metrics.join())
      this.store.set({ metrics });
    // If the run turns out to be live, follow it, unless the user has already
    // begun to navigate.
    if (this.#mayBeLive && progress.state !== LoadState.reading) {
      this.#mayBeLive = false;
      const untouched = state.event === this.cursor.start && !state.playing;
      if (untouched && progress.state === LoadState.growing)
        this.store.set({ following: true });
    }
    if (this.store.state.following) this.#seekToEnd();
  }

  #seekToEnd(): void {
    const { run, window, following } = this.store.state;
    const width = window[1] - window[0];
    this.cursor.scrub(run.end); // clears `following`
    this.store.set({
      following: following && run.state !== LoadState.complete,
    });
    if (run.end > window[1] - width / 10 || run.end < window[0])
      this.cursor.window([run.end - width * 0.85, run.end + width * 0.15]);
  }
}
