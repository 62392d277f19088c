import { useEffect, useState } from "preact/hooks";
import { request, LoadState } from "./api";
import type { Chart } from "./chart";
import { download } from "./chart_export";
import { useStore } from "./hooks";
import type { Store } from "./store";
import { recordingName, formatTime, humanize } from "./format";
import type { Cursor } from "./cursor";

/** Links to the first event at which two related recordings diverge. */
function Divergence({ store, cursor }: { store: Store; cursor: Cursor }) {
  const { recording, recordings, run } = useStore(store, "run", "recordings");
  const [found, setFound] = useState<{
    event: number | null;
    time: number;
  } | null>(null);
  const other = recording === 0 ? 1 : 0;
  const complete = run.state === LoadState.complete;
  useEffect(() => {
    let active = true;
    setFound(null);
    if (recordings.length > 1 && complete)
      request<{ event: number | null; time: number }>("apart", {
        recording,
        other,
      })
        .then((x) => active && setFound(x))
        .catch(() => undefined); // the runs are not comparable
    return () => {
      active = false;
    };
  }, [recording, recordings.length, complete, run]);
  // Even unrelated runs share their startup events.
  const startupEnd = run.first + 2 * run.nodes.length;
  if (!found || (found.event !== null && found.event < startupEnd)) return null;
  const name = recordingName(recordings, other);
  if (found.event === null) return <span>identical to {name}</span>;
  return (
    <button
      type="button"
      class="plain"
      title={`Go to the first event that differs from ${name}`}
      onClick={() => void cursor.go(`goto ${found.event}`)}
    >
      diverges from {name} at {formatTime(found.time)}
    </button>
  );
}

/** Metric selector, display options and export buttons. */
export function ChartToolbar({
  store,
  cursor,
  chart,
}: {
  store: Store;
  cursor: Cursor;
  chart: () => Chart;
}) {
  const { run, metric, recordings, recording } = useStore(
    store,
    "run",
    "revision",
    "metric",
    "recordings",
  );
  const [{ log, smooth }, setOptions] = useState({ log: false, smooth: false });
  const others = recordings
    .map((_, i) => recordingName(recordings, i))
    .filter((_, i) => i !== recording);
  const toggle = (option: "log" | "smooth") => {
    const next = { log, smooth, [option]: option === "log" ? !log : !smooth };
    setOptions(next);
    chart().options = next;
  };
  const name = `${run.name}-${metric}`;
  return (
    <>
      <Divergence store={store} cursor={cursor} />
      {others.length > 0 && (
        <span title={others.join(", ")}>dashed: {others.join(", ")}</span>
      )}
      <select
        aria-label="Metric"
        value={metric}
        onChange={(e) => store.set({ metric: e.currentTarget.value })}
      >
        {run.metrics.map((x) => (
          <option value={x}>{humanize(x)}</option>
        ))}
      </select>
      <button
        type="button"
        class="plain"
        aria-pressed={log}
        onClick={() => toggle("log")}
      >
        log
      </button>
      <button
        type="button"
        class="plain"
        aria-pressed={smooth}
        onClick={() => toggle("smooth")}
      >
        smooth
      </button>
      <button
        type="button"
        class="plain"
        title="Export the data as CSV"
        onClick={() => download(chart().csv(), "text/csv", `${name}.csv`)}
      >
        CSV
      </button>
      <button
        type="button"
        class="plain"
        title="Export the chart as SVG"
        onClick={() => download(chart().svg(), "image/svg+xml", `${name}.svg`)}
      >
        SVG
      </button>
    </>
  );
}
