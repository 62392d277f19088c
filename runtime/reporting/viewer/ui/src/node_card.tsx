import { useState } from "preact/hooks";
import { Activity, type RunEvent } from "./api";
import { useCommand, useCommandAtCursor, useStore } from "./hooks";
import { Parameters } from "./parameters";
import { PredictionsTab } from "./predictions";
import type { Store } from "./store";
import { formatBytes, formatTime, humanize } from "./format";
import type { Cursor } from "./cursor";

const tabs = [
  "Parameters",
  "Predictions",
  "Inbox",
  "Links",
  "Options",
] as const;
type Tab = (typeof tabs)[number];

/** Inspector for the selected node. */
export function NodeCard({ store, cursor }: { store: Store; cursor: Cursor }) {
  const { node, run, moment, capabilities } = useStore(
    store,
    "node",
    "run",
    "moment",
  );
  const [tab, setTab] = useState<Tab>("Parameters");
  if (node === null) return null;
  const info = run.nodes[node];
  const state = moment?.nodes[node];
  if (!info) return null;
  const waitedFor =
    state && state[1] >= 0 ? ` for node ${run.nodes[state[1]]?.id}` : "";
  const activity = [
    "idle",
    "computing a gradient",
    `waiting${waitedFor}`,
    "down",
  ][state?.[0] ?? Activity.idle];
  return (
    <section>
      <div class="title">
        <h2>Node {info.id}</h2>
        <button
          type="button"
          class="plain"
          aria-label="Close"
          onClick={() => store.set({ node: null })}
        >
          ×
        </button>
      </div>
      <p class="muted">
        {humanize(info.role)} · {activity} · step {state?.[2] ?? 0} ·{" "}
        {state?.[3] ?? 0} inbound
      </p>
      <div role="tablist" class="tabs">
        {tabs
          .filter((x) => x !== "Predictions" || capabilities.predict)
          .map((x) => (
            <button
              type="button"
              role="tab"
              aria-selected={x === tab}
              onClick={() => setTab(x)}
            >
              {x}
            </button>
          ))}
      </div>
      {tab === "Parameters" && (
        <Parameters store={store} cursor={cursor} node={node} />
      )}
      {tab === "Predictions" && <PredictionsTab store={store} node={node} />}
      {tab === "Inbox" && <Inbox store={store} id={info.id} />}
      {tab === "Links" && <Links store={store} node={node} />}
      {tab === "Options" && <Options store={store} id={info.id} />}
    </section>
  );
}

function Inbox({ store, id }: { store: Store; id: number }) {
  const { result, error } = useCommandAtCursor(store, `show ${id} inbox`);
  const all = (result?.answer.inbox ?? []) as RunEvent[];
  if (error) return <p class="muted">{error}</p>;
  if (result && all.length === 0)
    return <p class="muted">No pending messages.</p>;
  return (
    <table>
      <tbody>
        {all.slice(0, 50).map((x) => (
          <tr>
            <td>{humanize(x.kind)}</td>
            <td>
              {x.source >= 0 && x.source !== x.destination
                ? `from ${x.source}`
                : "local"}
            </td>
            <td class="number">at {formatTime(x.time)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Links({ store, node }: { store: Store; node: number }) {
  const { run } = store.state;
  const edges = run.edges.filter(([from, to]) => from === node || to === node);
  return (
    <table>
      <thead>
        <tr>
          <th>edge</th>
          <th class="number">messages</th>
          <th class="number">sent</th>
          <th class="number">mean latency</th>
        </tr>
      </thead>
      <tbody>
        {edges.slice(0, 200).map(([from, to, messages, bytes, latency]) => (
          <tr>
            <td>
              <button
                type="button"
                class="link"
                onClick={() => store.set({ node: from === node ? to : from })}
              >
                {from === node
                  ? `to ${run.nodes[to]?.id}`
                  : `from ${run.nodes[from]?.id}`}
              </button>
            </td>
            <td class="number">{messages}</td>
            <td class="number">{formatBytes(bytes)}</td>
            <td class="number">{formatTime(latency)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Options({ store, id }: { store: Store; id: number }) {
  const { recording } = store.state;
  const { result, error } = useCommand(recording, 0, `show ${id} options`);
  return <pre>{result?.text ?? error}</pre>;
}
