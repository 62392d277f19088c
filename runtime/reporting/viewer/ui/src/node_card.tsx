// The sidebar's card for the selected node, with tabs for its tensors,
// predictions, pending messages, links and options.

import { useState } from "preact/hooks";
import { request, type Edge, type RunEvent } from "./api";
import { useCommandAtCursor, useQuery, useStore } from "./hooks";
import { Parameters } from "./parameters";
import type { Player } from "./player";
import { PredictionsTab } from "./predictions";
import type { Store } from "./store";
import {
  capitalize,
  describeActivity,
  formatBytes,
  formatTime,
  humanize,
} from "./format";
import { slowdownOf } from "./roles";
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
export function NodeCard({
  store,
  cursor,
  player,
}: {
  store: Store;
  cursor: Cursor;
  player: Player;
}) {
  const { node, run, playing, capabilities } = useStore(
    store,
    "node",
    "run",
    "moment",
    "playing",
  );
  const [chosen, setTab] = useState<Tab>("Parameters");
  const offered = tabs.filter((name) =>
    name === "Predictions"
      ? run.has_model && capabilities.predict
      : run.has_model || name !== "Parameters",
  );
  const tab = offered.includes(chosen) ? chosen : offered[0];
  if (node === null) return null;
  const info = run.nodes[node];
  if (!info) return null;
  const slowdown = slowdownOf(store.state, node);
  return (
    <section>
      <div class="title">
        <h2>{capitalize(info.name)}</h2>
        <button
          type="button"
          class="plain"
          aria-label="Close"
          onClick={() => store.set({ node: null })}
        >
          ×
        </button>
      </div>
      <Status store={store} player={player} node={node} />
      {slowdown && (
        <p class="muted">
          Computes {slowdown.toFixed(1)} times as long as the median {info.role}.
        </p>
      )}
      <div role="tablist" class="tabs">
        {offered.map((name) => (
          <button
            type="button"
            role="tab"
            aria-selected={name === tab}
            onClick={() => setTab(name)}
          >
            {name}
          </button>
        ))}
      </div>
      {/* These tabs are too slow to follow playback, and update at a pause. */}
      <div class={playing ? "outdated" : ""}>
        {tab === "Parameters" && (
          <Parameters store={store} cursor={cursor} node={node} />
        )}
        {tab === "Predictions" && (
          <PredictionsTab {...{ store, cursor, node }} />
        )}
        {tab === "Inbox" && <Inbox store={store} id={info.id} />}
        {tab === "Links" && <Links store={store} node={node} />}
        {tab === "Options" && <Options store={store} id={info.id} />}
      </div>
    </section>
  );
}

/** Shows a node's activity as the graph draws it, its step, and the number of
 * messages in flight to it. */
function Status({
  store,
  player,
  node,
}: {
  store: Store;
  player: Player;
  node: number;
}) {
  const { run, moment, time } = useStore(store, "moment", "time", "playing");
  const [activity, waitedFor] = player.activityAt(node, time);
  const [, , step = 0, inbound = 0] = moment?.nodes[node] ?? [];
  return (
    <p class="muted">
      {describeActivity(run, node, activity, waitedFor)} · step {step} ·{" "}
      {inbound} inbound
    </p>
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
        {all.slice(0, 50).map((message) => (
          <tr>
            <td>{humanize(message.kind)}</td>
            <td>
              {message.source >= 0 && message.source !== message.destination
                ? `from ${message.source}`
                : "local"}
            </td>
            <td class="number">at {formatTime(message.time)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Lists the messages that have arrived on each edge of a node so far. */
function Links({ store, node }: { store: Store; node: number }) {
  const { run } = store.state;
  const { response, error } = useQuery(
    store,
    String(node),
    ({ recording, event }) =>
      request<{ edges: Edge[] }>("links", { recording, event, node }),
  );
  if (error) return <p class="muted">{error}</p>;
  // A server may have thousands of edges, so list those with traffic first.
  const edges = [...(response?.edges ?? [])].sort(
    (a, b) => Math.sign(b[2]) - Math.sign(a[2]),
  );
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
            <td class="number">{messages > 0 ? formatTime(latency) : "–"}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Options({ store, id }: { store: Store; id: number }) {
  const { result, error } = useCommandAtCursor(store, `show ${id} options`);
  return <pre>{result?.text ?? error}</pre>;
}
