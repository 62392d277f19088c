// Stores the current event, node and charts in the URL, so that a reload or a
// copied link shows the same place.

import type { State, Store } from "./store";

/** The view state stored in the URL fragment. */
export interface UrlState {
  recording?: number;
  event?: number;
  node?: number;
  metrics?: string[];
  colorMetric?: string;
  /** The timeline's visible range, in nanoseconds. */
  from?: number;
  to?: number;
}

const numberFields = ["recording", "event", "node", "from", "to"] as const;

export function readUrlState(): UrlState {
  const fields = new URLSearchParams(location.hash.slice(1));
  const state: UrlState = {};
  for (const name of numberFields) {
    const value = Number.parseInt(fields.get(name) ?? "", 10);
    if (Number.isSafeInteger(value)) state[name] = value;
  }
  state.metrics = fields.getAll("metric");
  state.colorMetric = fields.get("colorMetric") ?? "";
  return state;
}

function toFragment({
  recording,
  event,
  node,
  metrics,
  colorMetric,
  window,
}: State): string {
  const fields = new URLSearchParams();
  if (recording > 0) fields.set("recording", String(recording));
  fields.set("event", String(event));
  if (node !== null) fields.set("node", String(node));
  for (const metric of metrics) fields.append("metric", metric);
  if (colorMetric) fields.set("colorMetric", colorMetric);
  fields.set("from", String(window[0]));
  fields.set("to", String(window[1]));
  return `#${fields}`;
}

/** Keeps the URL fragment in sync with the page. Waits until the state has
 * settled, because it changes in every frame of a drag or of playback. */
export function syncUrlState(store: Store): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  store.subscribe(() => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      if (!store.state.playing)
        history.replaceState(null, "", toFragment(store.state));
    }, 250);
  });
}
