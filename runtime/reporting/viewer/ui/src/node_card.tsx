import { useState } from "preact/hooks";
import { Doing, type RunEvent } from "./api";
import { useAnswer, useHere, useKeys } from "./hooks";
import { Parameters } from "./parameters";
import { Sight } from "./sight";
import type { Store } from "./store";
import { bytesText, timeText, words } from "./text";
import type { Walk } from "./walk";

const tabs = ["Parameters", "Sight", "Inbox", "Links", "Options"] as const;
type Tab = (typeof tabs)[number];

/** The node that is chosen. */
export function NodeCard({ store, walk }: { store: Store; walk: Walk }) {
  const { node, run, moment, can } = useKeys(store, "node", "run", "moment");
  const [tab, choose] = useState<Tab>("Parameters");
  if (node === null) return null;
  const it = run.nodes[node];
  const now = moment?.nodes[node];
  if (!it) return null;
  const whom = now && now[1] >= 0 ? ` for node ${run.nodes[now[1]]?.id}` : "";
  const does = ["idle", "computing a gradient", `waiting${whom}`, "down"][
    now?.[0] ?? Doing.idle
  ];
  return (
    <section>
      <div class="title">
        <h2>Node {it.id}</h2>
        <button
          type="button"
          class="plain"
          aria-label="Close"
          onClick={() => store.set({ node: null })}
        >
          ×
        </button>
      </div>
      <p class="quiet">
        {words(it.role)} · {does} · step {now?.[2] ?? 0} · {now?.[3] ?? 0} on
        the way to it
      </p>
      <div role="tablist" class="tabs">
        {tabs
          .filter((x) => x !== "Sight" || can.predict)
          .map((x) => (
            <button
              type="button"
              role="tab"
              aria-selected={x === tab}
              onClick={() => choose(x)}
            >
              {x}
            </button>
          ))}
      </div>
      {tab === "Parameters" && (
        <Parameters store={store} walk={walk} node={node} />
      )}
      {tab === "Sight" && <Sight store={store} node={node} />}
      {tab === "Inbox" && <Inbox store={store} id={it.id} />}
      {tab === "Links" && <Links store={store} node={node} />}
      {tab === "Options" && <Options store={store} id={it.id} />}
    </section>
  );
}

function Inbox({ store, id }: { store: Store; id: number }) {
  const { told, problem } = useHere(store, `show ${id} inbox`);
  const all = (told?.answer.inbox ?? []) as RunEvent[];
  if (problem) return <p class="quiet">{problem}</p>;
  if (told && all.length === 0)
    return <p class="quiet">Nothing is on its way to this node.</p>;
  return (
    <table>
      <tbody>
        {all.slice(0, 50).map((x) => (
          <tr>
            <td>{words(x.kind)}</td>
            <td>
              {x.source >= 0 && x.source !== x.destination
                ? `from ${x.source}`
                : "its own"}
            </td>
            <td class="number">at {timeText(x.time)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Links({ store, node }: { store: Store; node: number }) {
  const { run } = store.state;
  const own = run.edges.filter(([from, to]) => from === node || to === node);
  return (
    <table>
      <thead>
        <tr>
          <th>edge</th>
          <th class="number">messages</th>
          <th class="number">sent</th>
          <th class="number">mean way</th>
        </tr>
      </thead>
      <tbody>
        {own.slice(0, 200).map(([from, to, messages, bytes, way]) => (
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
            <td class="number">{bytesText(bytes)}</td>
            <td class="number">{timeText(way)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Options({ store, id }: { store: Store; id: number }) {
  const { recording } = store.state;
  const { told, problem } = useAnswer(recording, 0, `show ${id} options`);
  return <pre>{told?.text ?? problem}</pre>;
}
