// The sidebar's card for the current event: its details, its message's fields,
// and the chain of events that caused it.

import { useState } from "preact/hooks";
import { Activity, LoadState, type RunEvent } from "./api";
import { openForkDialog } from "./fork";
import { useCommand, useStore } from "./hooks";
import type { Player } from "./player";
import { isFederated } from "./roles";
import type { Store } from "./store";
import { activities } from "./theme";
import {
  capitalize,
  formatBytes,
  describeEvent,
  formatNumber,
  formatTime,
  humanize,
} from "./format";
import { chains, maxCauses, type Cursor } from "./cursor";

/** Shows the current event and its causal chain. */
export function EventCard({
  store,
  cursor,
  player,
}: {
  store: Store;
  cursor: Cursor;
  player: Player;
}) {
  const { recording, event, run, playing, chain, capabilities, pinned } =
    useStore(
      store,
      "recording",
      "event",
      "run",
      "playing",
      "chain",
      "revision",
      "pinned",
    );
  const { result, error } = useCommand(
    recording,
    event,
    playing || run.events === 0 ? "" : "where",
  );
  if (run.events === 0)
    return (
      <section>
        <p class="muted">
          {run.state === LoadState.complete
            ? `This recording contains only metrics (recording.level = "${run.level}").`
            : "No events yet. Events of a multi-process run appear when it finishes."}
        </p>
      </section>
    );
  if (playing) return <PlaybackSummary store={store} player={player} />;
  const current = result?.answer.event;
  if (event < run.first || (result && !current))
    return (
      <section>
        <h2>Start</h2>
        <p class="muted">
          Press <kbd>space</kbd> to play or <kbd>→</kbd> to step to the first
          event. Press <kbd>/</kbd> to search.
        </p>
        {run.ended?.text && <p class="note outcome">{run.ended.text}</p>}
      </section>
    );
  if (error) return <p class="error">{error}</p>;
  if (!current) return null;
  const notes = (result?.answer.notes ?? []) as {
    node: number;
    text: string;
  }[];
  const showsChain = chain.at(-1) === event;
  const isPinned = pinned?.recording === recording && pinned.event === event;
  return (
    <section aria-live="polite">
      <h2>{capitalize(describeEvent(run, current))}</h2>
      <p class="muted">
        event {current.sequence} of {run.events} · {formatTime(current.time)}
      </p>
      <EventDetails event={current} />
      {capabilities.exact && (
        <MessageFields recording={recording} event={current} />
      )}
      {notes.map((note) => (
        <p class="note">{note.text}</p>
      ))}
      <button
        type="button"
        class={showsChain ? "on" : ""}
        aria-pressed={showsChain}
        onClick={() => void cursor.why(showsChain ? null : event)}
      >
        Causes <kbd>w</kbd>
      </button>{" "}
      {capabilities.fork && (
        <button type="button" onClick={() => openForkDialog(store)}>
          Fork <kbd>f</kbd>
        </button>
      )}{" "}
      <button
        type="button"
        aria-pressed={isPinned}
        title="Pin this event as a baseline for comparisons (p)"
        onClick={() => togglePin(store)}
      >
        Pin
      </button>
      {chain.length > 0 && <CausalChain store={store} cursor={cursor} />}
    </section>
  );
}

/** Pins or unpins the current event as the baseline for comparisons. */
export function togglePin(store: Store): void {
  const { pinned, recording, event } = store.state;
  const same = pinned?.recording === recording && pinned.event === event;
  store.set({ pinned: same ? null : { recording, event } });
}

/** Counts the nodes by activity. During playback it replaces the event details,
 * which would flicker. */
function PlaybackSummary({ store, player }: { store: Store; player: Player }) {
  const { moment, run, time, population } = useStore(store, "moment", "time");
  // The population view has counts of its own.
  const nodes = population ? [] : run.nodes;
  const current = nodes.map((_, node) => player.activityAt(node, time)[0]);
  const listed = activities.filter(
    (activity) =>
      !population && (activity !== Activity.offline || isFederated(run)),
  );
  const count = (activity: Activity) =>
    current.filter((own) => own === activity).length;
  return (
    <section>
      <h2>{formatTime(time, run.pace / 10)}</h2>
      <p class="muted">
        event {moment?.event ?? 0} of {run.events}
      </p>
      <dl>
        {listed.map((activity) => [
          <dt>{Activity[activity]}</dt>,
          <dd>{count(activity)}</dd>,
        ])}
      </dl>
    </section>
  );
}

function EventDetails({ event }: { event: RunEvent }) {
  const isMessage = event.source >= 0 && event.source !== event.destination;
  const rows: [string, string | null][] = [
    [
      "latency",
      isMessage && event.sent !== null
        ? formatTime(event.time - event.sent)
        : null,
    ],
    [
      "compute time",
      !isMessage && event.kind === "gradient_ready" && event.sent !== null
        ? formatTime(event.time - event.sent)
        : null,
    ],
    ["size", isMessage && event.bytes > 0 ? formatBytes(event.bytes) : null],
    ["staleness", event.staleness === null ? null : String(event.staleness)],
    ["loss", event.loss === null ? null : formatNumber(event.loss)],
    ["gradient norm", event.norm === null ? null : formatNumber(event.norm)],
    ["local step", String(event.node_step)],
  ];
  return (
    <dl>
      {rows.map(
        ([name, value]) =>
          value !== null && [<dt>{name}</dt>, <dd>{value}</dd>],
      )}
    </dl>
  );
}

/** An entry of the debugger's `show message`. */
interface MessageField {
  name: string;
  /** Replaces the numbers for a compressed or attached value. */
  description?: string;
  shape: string;
  norm: number | null;
  mean: number | null;
}

/** Lists a message's fields. Loads them only once the user opens the list,
 * because the server must re-execute the run to get them. */
function MessageFields({
  recording,
  event,
}: {
  recording: number;
  event: RunEvent;
}) {
  const [isOpen, setOpen] = useState(false);
  const isMessage = event.source >= 0 && event.source !== event.destination;
  const line = isOpen && isMessage ? "show message" : "";
  const { result, error } = useCommand(recording, event.sequence, line);
  if (!isMessage) return null;
  const isCurrent = result?.position === event.sequence;
  const fields = isCurrent ? (result.answer.fields as MessageField[]) : [];
  const describe = (field: MessageField) =>
    field.description ??
    (field.shape !== "[]"
      ? `${field.shape}, norm ${formatNumber(field.norm)}`
      : Number.isInteger(field.mean)
        ? field.mean
        : formatNumber(field.mean));
  return (
    <details open={isOpen} onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>Fields</summary>
      {fields.length === 0 && (
        <p class="muted">{error || (isCurrent ? "None." : "Re-executing…")}</p>
      )}
      <dl>
        {fields.map((field) => [
          <dt>{field.name}</dt>,
          <dd>{describe(field)}</dd>,
        ])}
      </dl>
    </details>
  );
}

/** Lists the causes, latest first. Like the debugger's `why`, it gives one row
 * to all events of one kind between the same nodes. */
function CausalChain({ store, cursor }: { store: Store; cursor: Cursor }) {
  const { chain, event } = store.state;
  const all = chains.get(chain.at(-1) as number) ?? [];
  const rows = new Map<string, { latest: RunEvent; count: number }>();
  for (const cause of [...all].reverse()) {
    const nodes =
      cause.source >= 0 && cause.source !== cause.destination
        ? `${cause.source} → ${cause.destination}`
        : cause.destination;
    const label = `${nodes} ${humanize(cause.kind)}`;
    const row = rows.get(label) ?? { latest: cause, count: 0 };
    ++row.count;
    rows.set(label, row);
  }
  return (
    <ol class="chain" aria-label="causes, latest first">
      {[...rows].map(([label, { latest, count }]) => (
        <li>
          <button
            type="button"
            class="row"
            aria-current={latest.sequence === event}
            onClick={() => void cursor.go(`goto ${latest.sequence}`)}
          >
            <span class="time">{formatTime(latest.time)}</span>
            <span>
              {label}
              {count > 1 && <span class="muted"> × {count}</span>}
            </span>
          </button>
        </li>
      ))}
      {all.length === maxCauses && (
        <li class="muted">among the latest {maxCauses} causes</li>
      )}
    </ol>
  );
}
