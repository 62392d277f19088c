import { Progress, type RunEvent } from "./api";
import { useAnswer, useKeys } from "./hooks";
import type { Store } from "./store";
import { bytesText, eventText, numberText, timeText, words } from "./text";
import { chains, type Walk } from "./walk";

/** What happened last, and why. */
export function EventCard({ store, walk }: { store: Store; walk: Walk }) {
  const { recording, event, run, playing, chain, can, pinned } = useKeys(
    store,
    "recording",
    "event",
    "run",
    "playing",
    "chain",
    "grown",
    "pinned",
  );
  const { told, problem } = useAnswer(
    recording,
    event,
    playing || run.events === 0 ? "" : "where",
  );
  if (run.events === 0)
    return (
      <section>
        <p class="quiet">
          {run.state === Progress.whole
            ? `This recording holds no events, only curves: its level is “${run.level}”.`
            : "The run has just begun, or its events come when it has ended."}
        </p>
      </section>
    );
  if (playing) return <Passing store={store} />;
  const now = told?.answer.event;
  if (event < run.first || (told && !now))
    return (
      <section>
        <h2>Start</h2>
        <p class="quiet">
          Nothing has happened yet. <kbd>space</kbd> plays, <kbd>→</kbd> goes to
          the first event.
        </p>
      </section>
    );
  if (problem) return <p class="problem">{problem}</p>;
  if (!now) return null;
  const notes = (told?.answer.notes ?? []) as { node: number; text: string }[];
  const explained = chain.at(-1) === event;
  const is_pinned = pinned?.recording === recording && pinned.event === event;
  return (
    <section aria-live="polite">
      <h2>
        Node {now.destination} {eventText(now)}
      </h2>
      <p class="quiet">
        event {now.sequence} of {run.events} · {timeText(now.time)}
      </p>
      <Facts event={now} />
      {notes.map((x) => (
        <p class="note">{x.text}</p>
      ))}
      <button
        type="button"
        class={explained ? "on" : ""}
        aria-pressed={explained}
        onClick={() => void walk.why(explained ? null : event)}
      >
        Why? <kbd>w</kbd>
      </button>{" "}
      {can.fork && (
        <button type="button" onClick={() => store.set({ forking: true })}>
          What if? <kbd>f</kbd>
        </button>
      )}{" "}
      <button
        type="button"
        aria-pressed={is_pinned}
        title="Compare other moments with this one (p)"
        onClick={() => pin(store)}
      >
        Pin
      </button>
      {chain.length > 0 && <Chain store={store} walk={walk} />}
    </section>
  );
}

/** Keeps this moment to compare others with, or forgets it. */
export function pin(store: Store): void {
  const { pinned, recording, event } = store.state;
  const same = pinned?.recording === recording && pinned.event === event;
  store.set({ pinned: same ? null : { recording, event } });
}

/** While the run plays, texts would only flicker. */
function Passing({ store }: { store: Store }) {
  const { moment, run } = useKeys(store, "moment");
  const count = (what: number) =>
    moment?.nodes.filter((x) => x[0] === what).length ?? 0;
  return (
    <section>
      <h2>{timeText(moment?.time ?? 0, run.pace / 10)}</h2>
      <p class="quiet">
        event {moment?.event ?? 0} of {run.events}
      </p>
      <dl>
        <dt>computing</dt>
        <dd>{count(1)}</dd>
        <dt>waiting</dt>
        <dd>{count(2)}</dd>
        <dt>idle</dt>
        <dd>{count(0)}</dd>
        <dt>down</dt>
        <dd>{count(3)}</dd>
      </dl>
    </section>
  );
}

function Facts({ event: x }: { event: RunEvent }) {
  const travels = x.source >= 0 && x.source !== x.destination;
  const facts: [string, string | null][] = [
    [
      "on its way",
      travels && x.sent !== null ? timeText(x.time - x.sent) : null,
    ],
    [
      "took",
      !travels && x.kind === "gradient_ready" && x.sent !== null
        ? timeText(x.time - x.sent)
        : null,
    ],
    ["size", travels && x.bytes > 0 ? bytesText(x.bytes) : null],
    ["staleness", x.staleness === null ? null : String(x.staleness)],
    ["loss", x.loss === null ? null : numberText(x.loss)],
    ["gradient norm", x.norm === null ? null : numberText(x.norm)],
    ["node’s step", String(x.node_step)],
  ];
  return (
    <dl>
      {facts.map(
        ([name, value]) =>
          value !== null && [<dt>{name}</dt>, <dd>{value}</dd>],
      )}
    </dl>
  );
}

const causes_shown = 30;

function Chain({ store, walk }: { store: Store; walk: Walk }) {
  const { chain, event } = store.state;
  const last = chain.at(-1) as number;
  const all = chains.get(last) ?? [];
  return (
    <ol class="chain" aria-label="causes, latest first">
      {all
        .slice(-causes_shown)
        .reverse()
        .map((x) => (
          <li>
            <button
              type="button"
              class="row"
              aria-current={x.sequence === event}
              onClick={() => void walk.go(`goto ${x.sequence}`)}
            >
              <span class="time">{timeText(x.time)}</span>
              <span>
                {x.source >= 0 && x.source !== x.destination
                  ? `${x.source} → ${x.destination}`
                  : x.destination}{" "}
                {words(x.kind)}
              </span>
            </button>
          </li>
        ))}
      {all.length > causes_shown && (
        <li class="quiet">and {all.length - causes_shown} before these</li>
      )}
    </ol>
  );
}
