import type { State, Store } from "./store";

/** What a link to a place in a run says, behind the # of the address. */
export interface Link {
  recording?: number;
  event?: number;
  node?: number;
  metric?: string;
  colour?: string;
  from?: number;
  to?: number;
}

const numbers = ["recording", "event", "node", "from", "to"] as const;
const texts = ["metric", "colour"] as const;

export function readLink(): Link {
  const fields = new URLSearchParams(location.hash.slice(1));
  const link: Link = {};
  for (const name of numbers) {
    const value = Number.parseInt(fields.get(name) ?? "", 10);
    if (Number.isSafeInteger(value)) link[name] = value;
  }
  for (const name of texts) {
    const value = fields.get(name);
    if (value !== null) link[name] = value;
  }
  return link;
}

function linkOf({
  recording,
  event,
  node,
  metric,
  colour,
  window,
}: State): string {
  const fields = new URLSearchParams();
  if (recording > 0) fields.set("recording", String(recording));
  fields.set("event", String(event));
  if (node !== null) fields.set("node", String(node));
  if (metric) fields.set("metric", metric);
  if (colour) fields.set("colour", colour);
  fields.set("from", String(window[0]));
  fields.set("to", String(window[1]));
  return `#${fields}`;
}

/** Keeps the address that of what is seen. */
export function keepLink(store: Store): void {
  let later: ReturnType<typeof setTimeout> | undefined;
  store.listen(() => {
    clearTimeout(later);
    later = setTimeout(() => {
      if (!store.state.playing)
        history.replaceState(null, "", linkOf(store.state));
    }, 250);
  });
}
