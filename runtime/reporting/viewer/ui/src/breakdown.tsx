// The "Time breakdown" dialog, which shows where each node's time went.

import { useEffect, useState } from "preact/hooks";
import { request } from "./api";
import { Dialog } from "./dialog";
import { formatBytes, formatNumber, formatTime } from "./format";
import { useStore } from "./hooks";
import type { Store } from "./store";

const parts = [
  "compute",
  "transfer",
  "latency",
  "waiting",
  "offline",
  "unsampled",
] as const;

/** A node's time in seconds. */
type NodeTime = { name: string } & Record<
  (typeof parts)[number] | "total",
  number
>;

interface LinkLoad {
  name: string;
  /** Bytes per second. */
  capacity: number;
  bytes: number;
  utilization: number;
}

interface Breakdown {
  findings: string[];
  notes: string[];
  overview: NodeTime[];
  nodes: NodeTime[];
  links: LinkLoad[];
}

/** Only the busiest links are listed. */
const maxLinks = 6;

const percent = (x: number) => `${(100 * x).toFixed(1)}%`;

function NodeBars({ overview, nodes }: Breakdown) {
  const longest = Math.max(...overview.map((x) => x.total));
  const used = parts.filter((part) => overview.some((x) => x[part] > 0));
  return (
    <>
      <p class="presets">
        {used.map((part) => (
          <span>
            <i class={`part-${part}`} /> {part}
          </span>
        ))}
      </p>
      <table aria-label="Time per node">
        {overview.map((x) => (
          <tr>
            <td>{x.name}</td>
            <td class="stack">
              {parts
                .filter((part) => x[part] > 0)
                .map((part) => (
                  <span
                    class={`part-${part}`}
                    style={{ width: `${(100 * x[part]) / longest}%` }}
                    title={`${part}: ${formatTime(1e9 * x[part])} (${percent(x[part] / x.total)})`}
                  />
                ))}
            </td>
            <td class="number">{formatTime(1e9 * x.total)}</td>
          </tr>
        ))}
      </table>
      {overview.length <= nodes.length && (
        <p class="muted">Shows only the busiest and the most idle nodes.</p>
      )}
    </>
  );
}

function LinkTable({ links }: Breakdown) {
  return (
    <table aria-label="Busiest links">
      <tr>
        <th>link</th>
        {["Mbit/s", "traffic", "utilization"].map((x) => (
          <th class="number">{x}</th>
        ))}
      </tr>
      {links.slice(0, maxLinks).map((x) => (
        <tr>
          <td>{x.name}</td>
          <td class="number">{formatNumber((8 * x.capacity) / 1e6)}</td>
          <td class="number">{formatBytes(Math.round(x.bytes))}</td>
          <td class="number">{percent(x.utilization)}</td>
        </tr>
      ))}
    </table>
  );
}

/** Loads the breakdown of the events recorded so far. */
function BreakdownContent({ recording }: { recording: number }) {
  const [result, setResult] = useState<Breakdown | Error | null>(null);
  useEffect(() => {
    request<Breakdown>("breakdown", { recording }).then(setResult, setResult);
  }, []);
  if (result === null) return <p class="muted">Analyzing…</p>;
  if (result instanceof Error) return <p class="error">{result.message}</p>;
  return (
    <>
      {result.findings.map((x) => (
        <p>{x}</p>
      ))}
      {result.overview.length > 0 && <NodeBars {...result} />}
      {result.links.length > 0 && <LinkTable {...result} />}
      {result.notes.map((x) => (
        <p class="muted">{x}</p>
      ))}
    </>
  );
}

/** Shows each node's time by cause, and the busiest links. */
export function BreakdownDialog({ store }: { store: Store }) {
  const { breakdown, recording } = useStore(store, "breakdown", "recording");
  if (!breakdown) return null;
  const close = () => store.set({ breakdown: false });
  return (
    <Dialog label="Time breakdown" close={close}>
      <div class="breakdown">
        <h2>Time breakdown</h2>
        <BreakdownContent key={recording} recording={recording} />
        <button type="button" autofocus onClick={close}>
          Close
        </button>
      </div>
    </Dialog>
  );
}
