// The "Time breakdown" dialog, which shows where each node's time went.

import { useEffect, useState } from "preact/hooks";
import { request } from "./api";
import { Dialog } from "./dialog";
import { formatBytes, formatNumber, formatTime } from "./format";
import { useStore } from "./hooks";
import type { Store } from "./store";

/** "transfer" and "latency" are waits for the network, and "waiting" is for
 * other nodes' computations. "unsampled" is a federated client's time outside
 * its rounds. */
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

const percent = (fraction: number) => `${(100 * fraction).toFixed(1)}%`;

/** One stacked bar per row of `overview`. Its first row is the mean of the
 * training nodes, so it is longer than `nodes` unless nodes were omitted. */
function NodeBars({ overview, nodes }: Breakdown) {
  const longest = Math.max(...overview.map((row) => row.total));
  const used = parts.filter((part) => overview.some((row) => row[part] > 0));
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
        {overview.map((row) => (
          <tr>
            <td>{row.name}</td>
            <td class="stack">
              {parts
                .filter((part) => row[part] > 0)
                .map((part) => (
                  <span
                    class={`part-${part}`}
                    style={{ width: `${(100 * row[part]) / longest}%` }}
                    title={`${part}: ${formatTime(1e9 * row[part])} (${percent(row[part] / row.total)})`}
                  />
                ))}
            </td>
            <td class="number">{formatTime(1e9 * row.total)}</td>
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
        {["Mbit/s", "traffic", "utilization"].map((heading) => (
          <th class="number">{heading}</th>
        ))}
      </tr>
      {links.slice(0, maxLinks).map((link) => (
        <tr>
          <td>{link.name}</td>
          <td class="number">{formatNumber((8 * link.capacity) / 1e6)}</td>
          <td class="number">{formatBytes(Math.round(link.bytes))}</td>
          <td class="number">{percent(link.utilization)}</td>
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
      {result.findings.map((finding) => (
        <p>{finding}</p>
      ))}
      {result.overview.length > 0 && <NodeBars {...result} />}
      {result.links.length > 0 && <LinkTable {...result} />}
      {result.notes.map((note) => (
        <p class="muted">{note}</p>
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
