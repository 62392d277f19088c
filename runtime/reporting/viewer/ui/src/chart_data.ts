// Loads the curves of the charts from the server, and chooses which lines to
// draw for the current run and the runs that are overlaid on it.

import { useEffect, useMemo, useState } from "preact/hooks";
import {
  CoalescingClient,
  LoadState,
  request,
  type Curves,
  type Recording,
  type RunProgress,
  type StateFields,
} from "./api";
import { nodeName, recordingName } from "./format";
import { isFederated, nodesWithRole } from "./roles";
import type { State } from "./store";
import { currentTheme } from "./theme";

type Values = (number | null)[];

export interface Line {
  label: string;
  color: string;
  emphasis: "faint" | "normal" | "strong";
  times: number[];
  values: Values;
}

/** What one plot draws. */
export interface Series {
  /** Back to front; the last one is listed first. */
  lines: Line[];
  /** The minimum and maximum over the nodes. */
  band: {
    /** Such as "clients". */
    of: string;
    color: string;
    times: number[];
    low: Values;
    high: Values;
  } | null;
  /** The times of NaNs and infinities. */
  nonFinite: { color: string; time: number }[];
}

/** The recordings in the charts, the current one first, and their common time
 * axis. */
export interface Overlay {
  recordings: number[];
  /** Nanoseconds. */
  end: number;
  /** Changes whenever one of the recordings grows. */
  revision: string;
}

/** Runs with more nodes than this are drawn as a mean with a min-max band. */
const maxCurves = 8;
const maxRecordings = 6;
const pollMs = 1000;

/** Returns the recordings to compare with the current one, its parent first.
 * The tour's demo run is never mixed with other runs. */
export function comparable({ recordings, recording }: State): number[] {
  const isTour = (i: number) => recordings[i]?.name === "tour";
  const parent = recordings[recording]?.fork?.parent;
  return [...recordings.keys()]
    .filter((i) => i !== recording && isTour(i) === isTour(recording))
    .sort((a, b) => Number(b === parent) - Number(a === parent))
    .slice(0, maxRecordings - 1);
}

/** Returns a recording's color, whichever recordings are current or hidden. */
export function recordingColor(state: State, recording: number): string {
  // With more recordings than colors, a later one takes the next free color.
  const taken = new Set<string>();
  let color = "";
  for (const i of [state.recording, ...comparable(state)].sort((a, b) => a - b))
    if (i <= recording) {
      let index = i;
      while (taken.has(seriesColor(index))) ++index;
      taken.add((color = seriesColor(index)));
    }
  return color;
}

export function seriesColor(index: number): string {
  const { series } = currentTheme();
  return series[index % series.length] ?? "";
}

/** Whether each node gets its own line. */
export function showsAllNodes({ run }: State, overlay: Overlay): boolean {
  return overlay.recordings.length === 1 && run.nodes.length <= maxCurves;
}

/** Whether a metric scores the joined model of a task with parts, instead of
 * each node. */
export function isJoined(data: Curves | null | undefined): boolean {
  return data?.spread.of === "joined model";
}

/** Returns the branch points of the overlaid forks, in nanoseconds. */
export function branchTimes(all: Recording[], overlay: Overlay): number[] {
  return overlay.recordings.flatMap((i) => all[i]?.fork?.time ?? []);
}

/** Returns the recordings to overlay. Polls the others until they are complete,
 * because the common time axis must cover the longest. */
export function useOverlay(state: State, hidden: number[]): Overlay {
  const others = comparable(state).filter((i) => !hidden.includes(i));
  const [progress, setProgress] = useState<Record<number, RunProgress>>({});
  useEffect(() => {
    let active = true;
    const follow = async (recording: number) => {
      const next = await request<RunProgress>("growth", { recording });
      if (!active) return;
      setProgress((known) => ({ ...known, [recording]: next }));
      if (next.state !== LoadState.complete)
        setTimeout(start, pollMs, recording);
    };
    // Ignore errors: if the connection is lost, the requests for the current
    // recording report that.
    const start = (recording: number) => void follow(recording).catch(() => {});
    others.forEach(start);
    return () => {
      active = false;
    };
  }, [others.join()]);
  return {
    recordings: [state.recording, ...others],
    end: Math.max(
      1,
      state.run.end,
      ...others.map((i) => progress[i]?.end ?? 0),
    ),
    revision: [
      state.revision,
      state.run.state,
      ...others.map((i) => [progress[i]?.events, progress[i]?.state]),
    ].join(),
  };
}

/** Returns the parameters of a `curves` request for the whole time axis. */
export function curveParams(metric: string, { end }: Overlay): object {
  return { metric, from: 0, to: end, columns: 700 };
}

/** Returns the fields of the protocol's state, by recording; undefined while
 * they load. The server must re-execute each run for this, so nothing is
 * requested until `isNeeded` is set. */
export function useStateFields(
  overlay: Overlay,
  isNeeded: boolean,
): Record<number, StateFields | Error> {
  const [all, setAll] = useState<Record<number, StateFields | Error>>({});
  const clients = useMemo<CoalescingClient<StateFields>[]>(() => [], []);
  useEffect(() => {
    if (!isNeeded) return;
    for (const recording of overlay.recordings) {
      const store = (fields: StateFields | Error) =>
        setAll((others) => ({ ...others, [recording]: fields }));
      (clients[recording] ??= new CoalescingClient<StateFields>(
        "states",
        store,
        (error) => store(error as Error),
      )).request({ recording });
    }
  }, [isNeeded, JSON.stringify(overlay)]);
  return all;
}

/** Returns a metric's curves by recording: null if the recording lacks the
 * metric, undefined while they load. */
export function useCurves(
  state: State,
  overlay: Overlay,
  metric: string,
): Record<number, Curves | null> {
  const [curves, setCurves] = useState<
    Record<string, Record<number, Curves | null>>
  >({});
  const clients = useMemo(
    () =>
      state.recordings.map((_, i) => {
        const store = (response: Curves | null) =>
          setCurves((all) => ({
            ...all,
            [metric]: { ...all[metric], [i]: response },
          }));
        return new CoalescingClient<Curves>("curves", store, () => store(null));
      }),
    [metric, state.recordings.length],
  );
  // Request only the curves that `seriesOf` draws; an empty list means all.
  // Omit a federated server's `loss`, because each of its events carries the
  // loss of only one client.
  const isPartial = metric === "loss" && isFederated(state.run);
  const servers = isPartial ? [] : nodesWithRole(state.run, "server");
  const nodes = showsAllNodes(state, overlay)
    ? []
    : [state.node ?? 0, ...servers.slice(0, 1)];
  useEffect(() => {
    for (const recording of overlay.recordings)
      clients[recording]?.request({
        recording,
        nodes,
        ...curveParams(metric, overlay),
      });
  }, [clients, JSON.stringify([overlay, nodes])]);
  return curves[metric] ?? {};
}

/** Returns the exponential moving average with decay 0.9. */
function smoothed(values: Values): Values {
  let mean: number | null = null;
  return values.map((value) => {
    if (value === null) return null;
    mean = mean === null ? value : 0.9 * mean + 0.1 * value;
    return mean;
  });
}

/** Chooses the lines of a plot: one per node of a small run, or else one per
 * recording, which is the selected node's curve or the nodes' mean. A single
 * recording also shows its server, which the mean omits. */
export function seriesOf(
  state: State,
  overlay: Overlay,
  curves: Record<number, Curves | null>,
  smooth: boolean,
): Series {
  const { run, node, recordings } = state;
  const filter = smooth ? smoothed : (values: Values) => values;
  const [server] = nodesWithRole(run, "server");
  const result: Series = { lines: [], band: null, nonFinite: [] };
  for (const recording of [...overlay.recordings].reverse()) {
    const data = curves[recording];
    if (!data) continue;
    const { times, spread } = data;
    // The legend of a small run gives the colors to its nodes.
    const color =
      isJoined(data) && showsAllNodes(state, overlay)
        ? currentTheme().text
        : recordingColor(state, recording);
    const selected = data.curves.find(
      (curve) => node !== null && curve.node === node,
    );
    const add = (line: Omit<Line, "times">) =>
      result.lines.push({ ...line, times, values: filter(line.values) });
    if (showsAllNodes(state, overlay) && !isJoined(data)) {
      // A server repeats the losses of its workers, and would hide their lines.
      // Servers have the highest indices, so draw in reverse order.
      for (const curve of [...data.curves].reverse())
        add({
          label: nodeName(run, curve.node),
          color: seriesColor(curve.node ?? 0),
          emphasis: !selected
            ? "normal"
            : curve === selected
              ? "strong"
              : "faint",
          values: curve.values,
        });
      for (const [time, i] of data.non_finite)
        result.nonFinite.push({ time, color: seriesColor(i ?? 0) });
      continue;
    }
    // With many nodes or several runs, one line stands for each recording.
    const spreadLabel = spread.count > 1 ? spread.aggregation : spread.of;
    const label = selected ? nodeName(run, node) : spreadLabel;
    const serverCurve = data.curves.find(
      (curve) => curve.node === server && curve !== selected,
    );
    // The training metrics of a federated server are already its clients' mean.
    const hasRange = spread.low.some((low, i) => low !== spread.high[i]);
    const isMean = serverCurve?.values.every((x, i) => x === spread.middle[i]);
    const addsLine = spread.count > 1 && (selected !== undefined || !isMean);
    if (serverCurve && addsLine && overlay.recordings.length === 1)
      add({
        label: nodeName(run, serverCurve.node),
        color: seriesColor(color === seriesColor(0) ? 1 : 0),
        emphasis: "normal",
        values: serverCurve.values,
      });
    add({
      label:
        overlay.recordings.length > 1
          ? `${recordingName(recordings, recording)}, ${label}`
          : label,
      color,
      emphasis: "strong",
      values: selected?.values ?? spread.middle,
    });
    if (recording === state.recording && hasRange)
      result.band = {
        of: spread.of,
        color,
        times,
        low: filter(spread.low),
        high: filter(spread.high),
      };
    for (const time of new Set(data.non_finite.map(([at]) => at)))
      result.nonFinite.push({ time, color });
  }
  return result;
}
