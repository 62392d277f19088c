// The charts panel. chart_data.ts loads the curves, and plot.tsx draws them.

import { useEffect, useRef, useState } from "preact/hooks";
import {
  request,
  statePrefix,
  type Curves,
  type Run,
  type StateFields,
} from "./api";
import {
  branchTimes,
  curveParams,
  isJoined,
  seriesOf,
  showsAllNodes,
  useCurves,
  useOverlay,
  useStateFields,
  type Overlay,
} from "./chart_data";
import { download, toCsv, toSvg } from "./chart_export";
import { ChartLegend, SeriesLegend } from "./chart_legend";
import type { Cursor } from "./cursor";
import { formatTime, humanize, recordingName } from "./format";
import { useSize, useStore, useTheme } from "./hooks";
import { Plot, plotFrame, valuesOf } from "./plot";
import { PlotPointer } from "./plot_pointer";
import type { Store } from "./store";
import { needsLog } from "./value_scale";

/** Returns a metric's name in the menus. The bare `statePrefix` is a
 * placeholder until the server has listed the protocol's state fields. */
const metricLabel = (metric: string) =>
  metric === statePrefix ? "protocol state…" : humanize(metric);

/** One chart per selected metric, over the whole run. */
export function Charts({ store, cursor }: { store: Store; cursor: Cursor }) {
  const state = useStore(
    store,
    "run",
    "revision",
    "recordings",
    "metrics",
    "node",
    "expanded",
  );
  useTheme();
  const { run, metrics, expanded } = state;
  const [smooth, setSmooth] = useState(false);
  const [hidden, setHidden] = useState<number[]>([]);
  const overlay = useOverlay(state, hidden);
  const states = useStateFields(
    overlay,
    metrics.some((metric) => metric.startsWith(statePrefix)),
  );
  // Only re-executing the run reveals the protocol's state fields, so the menu
  // first offers a placeholder. Choosing it loads the fields, and the first of
  // them then takes its place.
  const currentFields = states[state.recording];
  const fields =
    currentFields instanceof Error ? [] : (currentFields?.names ?? []);
  const stateMetrics = fields.map((field) => statePrefix + field);
  const [firstStateMetric = statePrefix] = stateMetrics;
  useEffect(() => {
    if (firstStateMetric === statePrefix || !metrics.includes(statePrefix))
      return;
    const resolved = metrics.map((metric) =>
      metric === statePrefix ? firstStateMetric : metric,
    );
    store.set({ metrics: [...new Set(resolved)] });
  }, [firstStateMetric, metrics]);
  const offered = [...run.metrics, ...stateMetrics];
  if (stateMetrics.length === 0 && state.capabilities.exact && run.events > 0)
    offered.push(statePrefix);
  const unused = offered.filter((metric) => !metrics.includes(metric));
  return (
    <>
      <div class="chart-toolbar">
        <select
          aria-label="Add a metric"
          value=""
          disabled={unused.length === 0}
          onChange={(e) =>
            store.set({ metrics: [e.currentTarget.value, ...metrics] })
          }
        >
          <option value="" hidden>
            Add a metric
          </option>
          {unused.map((metric) => (
            <option value={metric}>{metricLabel(metric)}</option>
          ))}
        </select>
        <span class="space" />
        <button
          type="button"
          class="plain"
          aria-pressed={smooth}
          onClick={() => setSmooth(!smooth)}
        >
          smooth
        </button>
        <button
          type="button"
          class="plain"
          title="Give the charts the whole window (c)"
          aria-pressed={expanded}
          onClick={() => store.set({ expanded: !expanded })}
        >
          expand
        </button>
      </div>
      <ChartLegend {...{ store, cursor, overlay, hidden, setHidden }} />
      <div class="chart-list">
        {metrics.map((metric) => (
          <Chart
            key={metric}
            {...{ store, cursor, overlay, metric, smooth, offered, states }}
          />
        ))}
      </div>
    </>
  );
}

/** Explains why a chart of protocol state is empty; "" if there is state to
 * plot. */
function stateNote(fields: StateFields | Error | undefined): string {
  if (!fields) return "Re-executing the run…";
  if (fields instanceof Error) return fields.message;
  return fields.names.length > 0 ? "" : "The protocol declares no state.";
}

/** The chart of one metric, with its toolbar. */
function Chart({
  store,
  cursor,
  overlay,
  metric,
  smooth,
  offered,
  states,
}: {
  store: Store;
  cursor: Cursor;
  overlay: Overlay;
  metric: string;
  smooth: boolean;
  offered: string[];
  states: Record<number, StateFields | Error>;
}) {
  const { state } = store;
  const { run, recording, recordings, metrics } = state;
  const container = useRef<HTMLDivElement>(null);
  const svg = useRef<SVGSVGElement>(null);
  const size = useSize(container);
  const [chosenLog, setLog] = useState<boolean | null>(null);
  const isState = metric.startsWith(statePrefix);
  const currentFields = states[recording];
  const isNorm =
    isState &&
    !(currentFields instanceof Error) &&
    currentFields?.norms.includes(metric.slice(statePrefix.length));
  // The server has curves of the protocol's state only after it has re-executed
  // the run, so request them again when `states` changes.
  const revision = overlay.revision + (isState ? JSON.stringify(states) : "");
  const curves = useCurves(state, { ...overlay, revision }, metric);
  const series = seriesOf(state, overlay, curves, smooth);
  const values = valuesOf(series);
  const log = chosenLog ?? needsLog(values);
  const hasLegend =
    !showsAllNodes(state, overlay) || isJoined(curves[recording]);
  const frame = plotFrame(size, values, log, overlay.end, hasLegend);
  const isEmpty = values.length + series.nonFinite.length === 0;
  const firstNonFinite = curves[recording]?.non_finite[0];
  const fileName = `${run.name}-${metric}`;
  const replaceWith = (...others: string[]) =>
    store.set({
      metrics: metrics.flatMap((name) => (name === metric ? others : name)),
    });
  // The chart may have only some nodes' curves, but the file has all.
  const loadAll = async (i: number) => ({
    name: overlay.recordings.length > 1 ? recordingName(recordings, i) : "",
    run: i === recording ? run : await request<Run>("run", { recording: i }),
    data: await request<Curves>("curves", {
      recording: i,
      ...curveParams(metric, overlay),
    }),
  });
  const exportCsv = () =>
    Promise.all(
      overlay.recordings.filter((i) => curves[i] !== null).map(loadAll),
    )
      .then((all) => download(toCsv(all), "text/csv", `${fileName}.csv`))
      .catch(cursor.onError);
  const exportSvg = () =>
    svg.current &&
    download(toSvg(svg.current), "image/svg+xml", `${fileName}.svg`);
  const button = (text: string, title: string, onClick: () => unknown) => (
    <button type="button" class="plain" title={title} onClick={onClick}>
      {text}
    </button>
  );
  return (
    <section class="chart" aria-label={metric}>
      <div class="chart-toolbar">
        <select
          aria-label="Metric"
          value={metric}
          onChange={(e) => replaceWith(e.currentTarget.value)}
        >
          {[...new Set([...offered, metric])]
            .filter((name) => name === metric || !metrics.includes(name))
            .map((name) => (
              <option value={name}>{metricLabel(name)}</option>
            ))}
        </select>
        {isNorm && <span class="muted">norm</span>}
        {firstNonFinite && (
          <button
            type="button"
            class="link error"
            title={`Go to the first NaN or infinity, at ${formatTime(firstNonFinite[0])}`}
            onClick={() => void cursor.go(`goto ${firstNonFinite[2]}`)}
          >
            ▲ NaN or inf
          </button>
        )}
        <span class="space" />
        <button
          type="button"
          class="plain"
          title="Logarithmic y axis"
          aria-pressed={log}
          onClick={() => setLog(!log)}
        >
          log
        </button>
        {button("CSV", "Export the data", exportCsv)}
        {button("SVG", "Export the chart", exportSvg)}
        {button("×", "Remove the chart", () => replaceWith())}
      </div>
      <div class="plot" ref={container}>
        {!isEmpty && hasLegend && (
          <SeriesLegend {...{ series, overlay }} left={frame.left} />
        )}
        {isEmpty && recording in curves && (
          <p>
            {(isState && stateNote(currentFields)) ||
              "No data for this metric."}
          </p>
        )}
        {!isEmpty && size.width > 0 && (
          <>
            <Plot
              {...{ frame, series, svg }}
              branches={branchTimes(recordings, overlay)}
              title={`${humanize(metric)}, ${run.name}`}
            />
            <PlotPointer {...{ store, cursor, frame }} lines={series.lines} />
          </>
        )}
      </div>
    </section>
  );
}
