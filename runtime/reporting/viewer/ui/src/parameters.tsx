import { useEffect, useState } from "preact/hooks";
import { ask, type Layers, type Moment, type RunEvent, type Told } from "./api";
import { useAsked, useHere } from "./hooks";
import { LayerCard } from "./layer_card";
import type { State, Store } from "./store";
import { eventText, nameOf, numberText } from "./text";
import type { Walk } from "./walk";

const kinds = [
  ["weights", "parameters"],
  ["grad", "gradient"],
  ["optimizer", "optimizer"],
  ["buffers", "buffers"],
] as const;

/** What the state of a node is compared with: "", "mean", "node 3", "pinned",
 * or "run 1", where the other run is at that time. */
async function compared(
  state: State,
  node: number,
  event: number,
  other: string,
): Promise<object> {
  const [what, which] = other.split(" ");
  if (what === "mean") return { of: "mean" };
  if (what === "node")
    return { to: { ...at(state, event), node: Number(which) } };
  if (what === "pinned" && state.pinned)
    return { to: { ...state.pinned, node } };
  if (what === "run") {
    const recording = Number(which);
    const then = await ask<Moment>("moment", {
      recording,
      time: Math.floor(state.time),
    });
    return { to: { recording, event: then.event ?? 0, node } };
  }
  return {};
}

const at = ({ recording }: State, event: number) => ({ recording, event });

/** When parameters were written last, and by what. */
function Writer({ store, walk, id }: { store: Store; walk: Walk; id: number }) {
  const { told } = useHere(store, `when ${id}`);
  const event = told?.answer.event as RunEvent | null | undefined;
  if (!event) return null;
  return (
    <p class="quiet">
      Last written when node {id} {eventText(event)},{" "}
      <button
        type="button"
        class="link"
        onClick={() => void walk.go(`goto ${event.sequence}`)}
      >
        event {event.sequence}
      </button>
    </p>
  );
}

/** The state of a node, layer by layer. */
export function Parameters({
  store,
  walk,
  node,
}: {
  store: Store;
  walk: Walk;
  node: number;
}) {
  const { run, recordings, recording, pinned, can } = store.state;
  const [kind, choose] = useState<string>("weights");
  const [other, compare] = useState("");
  const [layer, open] = useState("");
  const [again, anew] = useState(0);
  useEffect(() => compare(""), [recording]);
  const { answer, problem } = useAsked<Layers>(
    store,
    `${node} ${kind} ${other} ${layer} ${again}`,
    async (state, event) =>
      ask<Layers>("layers", {
        ...at(state, event),
        node,
        kind,
        layer,
        ...(await compared(state, node, event, other)),
      }),
  );
  const run_again = () =>
    void ask<Told>("command", { recording, event: 0, line: "exact on" })
      .then(() => anew(again + 1))
      .catch(walk.fail);
  const layers = answer?.layers ?? [];
  const chosen = layers.find((x) => x.name === layer);
  const value = (x: (typeof layers)[number]) => (other ? x.distance : x.norm);
  const most = Math.max(...layers.map((x) => value(x) ?? 0), 1e-30);
  const id = run.nodes[node]?.id ?? node;
  return (
    <>
      <div class="choice">
        <select
          aria-label="State"
          value={kind}
          onChange={(e) => choose(e.currentTarget.value)}
        >
          {kinds.map(([name, text]) => (
            <option value={name}>{text}</option>
          ))}
        </select>
        <select
          aria-label="Compared with"
          value={other}
          onChange={(e) => compare(e.currentTarget.value)}
        >
          <option value="">norm</option>
          {kind === "weights" && (
            <option value="mean">distance to the mean of all</option>
          )}
          {pinned && (
            <option value="pinned">distance to the pinned moment</option>
          )}
          {recordings.map(
            (_, i) =>
              i !== recording && (
                <option value={`run ${i}`}>
                  distance to {nameOf(recordings, i)}
                </option>
              ),
          )}
          {run.nodes
            .slice(0, 500)
            .map(
              (x, i) =>
                i !== node && (
                  <option value={`node ${i}`}>distance to node {x.id}</option>
                ),
            )}
        </select>
      </div>
      {problem && <p class="quiet">{problem}</p>}
      {can.exact && (problem || (answer && !answer.exact)) && (
        <p class="quiet">
          {answer &&
            !problem &&
            `This is how it was at event ${answer.event}. `}
          <button type="button" class="link" onClick={run_again}>
            Run it again to know it exactly
          </button>
        </p>
      )}
      {layers.length > 0 && (
        <table>
          <tbody>
            {layers.map((x) => (
              <tr aria-current={x.name === layer}>
                <td>
                  <button
                    type="button"
                    class="link"
                    onClick={() => open(x.name === layer ? "" : x.name)}
                  >
                    {x.name}
                  </button>
                </td>
                <td class="number">{numberText(value(x))}</td>
                <td class="bars">
                  <meter
                    min={0}
                    max={most}
                    value={value(x) ?? 0}
                    aria-label={x.name}
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {chosen && <LayerCard layer={chosen} />}
      {kind === "weights" && <Writer store={store} walk={walk} id={id} />}
    </>
  );
}
