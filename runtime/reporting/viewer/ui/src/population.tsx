// The population view, which replaces the graph of a federated run with many
// clients. It counts the clients in each state, now and over the whole run, and
// names those that are awaited, late or have dropped out.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import {
  clientStates,
  CoalescingClient,
  Outcome,
  type ClientState,
  type Cohort,
  type Population,
} from "./api";
import type { Line } from "./chart_data";
import { failureNames, isAwaited } from "./cohort";
import { failureColor } from "./cohort_lanes";
import type { Cursor } from "./cursor";
import { capitalize, formatCount, formatTime, nodeName } from "./format";
import { useSize, useStore, useTheme } from "./hooks";
import { Plot, plotFrame, xOf, yOf } from "./plot";
import { PlotPointer } from "./plot_pointer";
import type { Store } from "./store";
import { clientColor } from "./theme";

interface Props {
  store: Store;
  cursor: Cursor;
}

const columns = 500;
/** Room for "1,000,000" left of both charts, in CSS pixels. */
const axisWidth = 72;
/** The summary of a round names at most this many awaited clients. */
const maxNamed = 6;

const stateNotes: Record<ClientState, string> = {
  offline: "Offline according to the availability trace, or crashed",
  available: "Online, and without work",
  downloading: "Receiving a request",
  training: "Working on a request",
  uploading: "Sending its result",
};

/** The outcomes in which work is lost, by their fields in the responses. */
const failures = ["late", "dropped", "crashed"] as const;

export function PopulationView({ store, cursor }: Props) {
  const { population, cohort, run, recording, revision } = useStore(
    store,
    "population",
    "cohort",
    "run",
    "revision",
  );
  useTheme();
  const [history, setHistory] = useState<Population | null>(null);
  const client = useMemo(
    () => new CoalescingClient("population", setHistory, cursor.onError),
    [],
  );
  useEffect(() => setHistory(null), [recording]);
  useEffect(() => {
    if (population)
      client.request({ recording, from: 0, to: Math.max(1, run.end), columns });
  }, [population, run, revision]);
  if (!population || !cohort) return null;
  return (
    <>
      <dl class="counts">
        {clientStates.map((state, i) => (
          <div title={stateNotes[state]}>
            <dt>
              <i style={{ background: clientColor(state) }} /> {state}
            </dt>
            <dd>{formatCount(cohort.counts[i] ?? 0)}</dd>
          </div>
        ))}
      </dl>
      {/* A cohort is often a tiny share of all clients, so it gets an axis of its
          own. */}
      <StackedChart
        {...{ store, cursor, history }}
        title="All clients"
        states={[
          "uploading",
          "training",
          "downloading",
          "available",
          "offline",
        ]}
      />
      <StackedChart
        {...{ store, cursor, history }}
        title="At work"
        states={["uploading", "training", "downloading"]}
        marksFailures
      />
      <Round {...{ store, cursor, cohort }} />
    </>
  );
}

/** Stacks the counts of `states` over time, the first at the bottom. */
function StackedChart({
  store,
  cursor,
  history,
  title,
  states,
  marksFailures = false,
}: Props & {
  history: Population | null;
  title: string;
  states: ClientState[];
  marksFailures?: boolean;
}) {
  const container = useRef<HTMLDivElement>(null);
  const size = useSize(container);
  // The playhead moves often, but the areas stay the same.
  const chart = useMemo(() => {
    if (!history || size.width === 0) return null;
    const { times, counts } = history;
    let sums = times.map(() => 0);
    const layers = states.map((state) => {
      const values = counts.map((all) => all[clientStates.indexOf(state)] ?? 0);
      sums = sums.map((sum, i) => sum + (values[i] ?? 0));
      return { label: state, color: clientColor(state), values, tops: sums };
    });
    // The axis ends at the largest count, such as the number of all clients.
    const most = Math.max(1, ...sums);
    const ticks = [0, most].map((value) => ({
      value,
      label: formatCount(value),
    }));
    const frame = {
      ...plotFrame(size, [most], false, times.at(-1) ?? 1, true),
      left: axisWidth,
      scale: { ticks, position: (value: number) => value / most },
    };
    const x = (i: number) => xOf(frame, times[i] ?? 0).toFixed(1);
    const lines = layers.map((x): Line => ({
      ...x,
      times,
      emphasis: "normal",
    }));
    const area = (tops: number[]) =>
      `M${frame.left} ${frame.bottom}${tops.map((top, i) => `L${x(i)} ${yOf(frame, top).toFixed(1)}`).join("")}V${frame.bottom}Z`;
    const marks = (name: (typeof failures)[number]) =>
      history[name].map((count, i) =>
        count > 0 ? `M${x(i)} ${frame.top - (name === "late" ? 5 : 10)}v4` : "",
      );
    return (
      <>
        <Plot frame={frame} title={title}>
          {layers.reverse().map(({ label, color, tops }) => (
            <path class={label} d={area(tops)} fill={color} />
          ))}
          {marksFailures &&
            failures.map((name) => (
              <path
                class={name}
                d={marks(name).join("")}
                stroke={failureColor(Outcome[name])}
              />
            ))}
        </Plot>
        <PlotPointer {...{ store, cursor, frame, lines }} />
      </>
    );
  }, [history, size, clientColor("offline")]);
  return (
    <div class="plot" ref={container}>
      <h3>{title}</h3>
      {chart}
    </div>
  );
}

/** Says whom the server waits for, and lists the latest failed turns. */
function Round({ store, cursor, cohort }: Props & { cohort: Cohort }) {
  const { run } = store.state;
  const { time, round, awaited, overdue, turns, notes } = cohort;
  const size = cohort.size - overdue;
  const select = (node: number, text: string | number, at = time) => (
    <button
      type="button"
      class="link"
      onClick={() => {
        store.set({ node, playing: false });
        if (at === time) return;
        cursor.scrub(at);
        cursor.show(at);
      }}
    >
      {text}
    </button>
  );
  const named = turns.filter((x) => isAwaited(x, time)).slice(0, maxNamed);
  const hasSites = run.nodes.at(-1)?.role === "site";
  const totals = failures.filter(
    (name) => name !== "crashed" || cohort[name] > 0,
  );
  return (
    <section class="round">
      <p class="awaited">
        <b>Round {round}.</b> {hasSites ? "The sites wait" : "The server waits"}{" "}
        for {awaited > 0 ? formatCount(awaited) : "none"} of {formatCount(size)}{" "}
        {size === 1 ? "client" : "clients"} in the round
        {named.length > 0 ? ":" : "."}
        {named.map(({ node }, i) => [
          " ",
          <span class="named">
            {select(node, run.nodes[node]?.id ?? node)}
            {i + 1 < awaited ? "," : "."}
          </span>,
        ])}
        {awaited > named.length && " …"}
        {overdue > 0 &&
          ` ${formatCount(overdue)} late ${overdue === 1 ? "client is" : "clients are"} still at work.`}
      </p>
      <p class="totals">
        <b>So far</b>
        {totals.map((name) => (
          <span>
            <i style={{ background: failureColor(Outcome[name]) }} />{" "}
            {formatCount(cohort[name])} {failureNames[Outcome[name]]}
          </span>
        ))}
      </p>
      <ol class="failures" aria-label="Late clients and dropouts, latest first">
        {cohort.failures.map(({ node, outcome, round, decided }) => (
          <li>
            {/* Just before the failure, the client is still in the round. */}
            {select(node, nodeName(run, node), (decided ?? time) - 1)}
            <span>{failureNames[outcome]}</span>
            <span class="muted">
              round {round}, {formatTime(decided ?? time)}
            </span>
          </li>
        ))}
      </ol>
      {notes.map((note) => (
        <p class="muted">{capitalize(note)}.</p>
      ))}
    </section>
  );
}
