// The "Parameters" tab of the node card: lists a node's tensors by layer, and
// compares them with another node, event or run.

import { useEffect, useState } from "preact/hooks";
import {
  request,
  statePrefix,
  type Layers,
  type RunState,
  type RunEvent,
} from "./api";
import { ExactNotice } from "./exact_notice";
import { useQuery, useCommandAtCursor } from "./hooks";
import { LayerCard } from "./layer_card";
import type { State, Store } from "./store";
import { describeEvent, recordingName, formatNumber } from "./format";
import type { Cursor } from "./cursor";

const kinds = [
  ["weights", "parameters"],
  ["grad", "gradient"],
  ["optimizer", "optimizer"],
  ["state", "protocol state"],
  ["buffers", "buffers"],
] as const;

/** Returns the request parameters for a comparison with `other`: "" (none),
 * "mean", "node 3", "pinned", or "run 1" (that recording at the same time). */
async function comparisonParams(
  state: State,
  node: number,
  event: number,
  other: string,
): Promise<object> {
  const [kind, index] = other.split(" ");
  if (kind === "mean") return { of: "mean" };
  if (kind === "node")
    return { to: { ...position(state, event), node: Number(index) } };
  if (kind === "pinned" && state.pinned)
    return { to: { ...state.pinned, node } };
  if (kind === "run") {
    const recording = Number(index);
    const otherState = await request<RunState>("moment", {
      recording,
      time: Math.floor(state.time),
    });
    return { to: { recording, event: otherState.event ?? 0, node } };
  }
  return {};
}

const position = ({ recording }: State, event: number) => ({
  recording,
  event,
});

/** Links to the event that last updated a node's parameters. */
function LastUpdate({
  store,
  cursor,
  id,
}: {
  store: Store;
  cursor: Cursor;
  id: number;
}) {
  const { result } = useCommandAtCursor(store, `when ${id}`);
  const event = result?.answer.event as RunEvent | null | undefined;
  if (!event) return null;
  return (
    <p class="muted">
      Last updated when {describeEvent(store.state.run, event)},{" "}
      <button
        type="button"
        class="link"
        onClick={() => void cursor.go(`goto ${event.sequence}`)}
      >
        event {event.sequence}
      </button>
    </p>
  );
}

/** Shows per-layer norms or distances of a node's tensors. */
export function Parameters({
  store,
  cursor,
  node,
}: {
  store: Store;
  cursor: Cursor;
  node: number;
}) {
  const { run, recordings, recording, pinned } = store.state;
  const [kind, setKind] = useState<string>("weights");
  const [other, setOther] = useState("");
  const [layer, setLayer] = useState("");
  useEffect(() => setOther(""), [recording]);
  const { response, error } = useQuery<Layers>(
    store,
    `${node} ${kind} ${other} ${layer}`,
    async (state, event) =>
      request<Layers>("layers", {
        ...position(state, event),
        node,
        kind,
        layer,
        ...(await comparisonParams(state, node, event, other)),
      }),
  );
  const plot = (name: string) =>
    store.set({
      metrics: [...new Set([statePrefix + name, ...store.state.metrics])],
    });
  const layers = response?.layers ?? [];
  const selected = layers.find((entry) => entry.name === layer);
  const value = (entry: (typeof layers)[number]) =>
    other ? entry.distance : entry.shape.length === 0 ? entry.max : entry.norm;
  const max = Math.max(...layers.map((entry) => value(entry) ?? 0), 1e-30);
  const id = run.nodes[node]?.id ?? node;
  return (
    <>
      <div class="choice">
        <select
          aria-label="State"
          value={kind}
          onChange={(e) => {
            setKind(e.currentTarget.value);
            if (other === "mean") setOther(""); // only parameters have a mean
          }}
        >
          {kinds.map(([name, text]) => (
            <option value={name}>{text}</option>
          ))}
        </select>
        <select
          aria-label="Compared with"
          value={other}
          onChange={(e) => setOther(e.currentTarget.value)}
        >
          <option value="">norm</option>
          {kind === "weights" && run.metrics.includes("mean_distance") && (
            <option value="mean">distance to the mean</option>
          )}
          {pinned && (
            <option value="pinned">distance to the pinned event</option>
          )}
          {recordings.map(
            (_, i) =>
              i !== recording && (
                <option value={`run ${i}`}>
                  distance to {recordingName(recordings, i)}
                </option>
              ),
          )}
          {run.nodes
            .slice(0, 500)
            .map(
              (otherNode, i) =>
                i !== node && (
                  <option value={`node ${i}`}>
                    distance to {otherNode.name}
                  </option>
                ),
            )}
        </select>
      </div>
      <ExactNotice {...{ store, cursor, response, error }} />
      {kind === "state" && response && layers.length === 0 && (
        <p class="muted">This node has no protocol state.</p>
      )}
      {layers.length > 0 && (
        <table>
          <tbody>
            {layers.map((entry) => (
              <tr aria-current={entry.name === layer}>
                <td>
                  <button
                    type="button"
                    class="link"
                    onClick={() =>
                      setLayer(entry.name === layer ? "" : entry.name)
                    }
                  >
                    {entry.name}
                  </button>
                </td>
                <td class="number">{formatNumber(value(entry))}</td>
                <td class="bars">
                  <meter
                    min={0}
                    max={max}
                    value={value(entry) ?? 0}
                    aria-label={entry.name}
                  />
                </td>
                {kind === "state" && (
                  <td>
                    <button
                      type="button"
                      class="link"
                      aria-label={`Plot ${entry.name} over time`}
                      onClick={() => plot(entry.name)}
                    >
                      plot
                    </button>
                  </td>
                )}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {selected && <LayerCard layer={selected} />}
      {kind === "weights" && (
        <LastUpdate store={store} cursor={cursor} id={id} />
      )}
    </>
  );
}
