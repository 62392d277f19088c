// Keeps `State.cohort`, the clients of the round at the playhead, up to date for
// the population view and the timeline.

import { CoalescingClient, Outcome, type Cohort, type Turn } from "./api";
import type { Cursor } from "./cursor";
import type { Store } from "./store";

/** At most this many clients of a round get a lane. */
const maxTurns = 200;

/** How the page names the outcomes in which a client's work is lost. */
export const failureNames: Partial<Record<Outcome, string>> = {
  [Outcome.late]: "late",
  [Outcome.dropped]: "dropped out",
  [Outcome.crashed]: "crashed",
};

/** Whether the client's aggregator still waits for it at `time`. */
export function isAwaited({ decided }: Turn, time: number): boolean {
  return decided === null || decided > time;
}

export function followCohort(store: Store, cursor: Cursor): void {
  const client = new CoalescingClient<Cohort>(
    "cohort",
    (cohort, params) => {
      const { recording } = params as { recording: number };
      if (recording === store.state.recording) store.set({ cohort });
    },
    cursor.onError,
  );
  const refresh = () => {
    const { population, recording, time } = store.state;
    if (population)
      client.request({ recording, time: Math.floor(time), limit: maxTurns });
  };
  // During playback, the time changes in every frame, but `moment` less often.
  store.subscribe((changed) => {
    const hasMoved = changed.has(store.state.playing ? "moment" : "time");
    const others = ["run", "revision", "population", "playing"] as const;
    if (hasMoved || others.some((key) => changed.has(key))) refresh();
  });
  refresh();
}
