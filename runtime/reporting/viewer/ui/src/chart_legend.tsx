// The legends of the charts, with links to the events at which a fork branches
// off and first differs from its parent.

import { useEffect, useState } from "preact/hooks";
import { request, LoadState } from "./api";
import {
  comparable,
  recordingColor,
  seriesColor,
  showsAllNodes,
  type Overlay,
  type Series,
} from "./chart_data";
import type { Cursor } from "./cursor";
import { folderOf, formatTime, px, recordingName } from "./format";
import type { Store } from "./store";

interface Props {
  store: Store;
  cursor: Cursor;
}

/** The first event of one recording that differs from another recording. */
interface Difference {
  event: number | null;
  time: number | null;
}

/** Links to the time at which the current and a related recording first
 * differ. Their first differing events may have different times, as when a
 * fork delays a message. The earlier one counts, whichever run is shown. */
function FirstDifference({ store, cursor, other }: Props & { other: number }) {
  const { recording, recordings, run } = store.state;
  const [both, setBoth] = useState<[Difference, Difference] | null>(null);
  useEffect(() => {
    let active = true;
    setBoth(null);
    if (run.state === LoadState.complete)
      Promise.all([
        request<Difference>("apart", { recording, other }),
        request<Difference>("apart", { recording: other, other: recording }),
      ])
        .then((differences) => active && setBoth(differences))
        .catch(() => undefined); // the runs are not comparable
    return () => {
      active = false;
    };
  }, [run, other]);
  if (!both) return null;
  const [own, theirs] = both;
  // Even unrelated runs share their startup events. If the runs already differ
  // around there, they have no common history that is worth a link.
  const startupEnd = run.first + 2 * run.nodes.length;
  if (own.event !== null && own.event < startupEnd) return null;
  const name = recordingName(recordings, other);
  if (own.event === null) return <span>identical to {name}</span>;
  if (own.time === null) return <span>ends before {name}</span>;
  const time = Math.min(own.time, theirs.time ?? own.time);
  const seek = () => {
    if (time === own.time) return void cursor.go(`goto ${own.event}`);
    // Only the other recording has an event at that time.
    store.set({ playing: false });
    cursor.scrub(time);
    cursor.show(time);
  };
  return (
    <button
      type="button"
      class="link"
      title={`Go to the first difference from ${name}`}
      onClick={seek}
    >
      first difference at {formatTime(time)}
    </button>
  );
}

/** Links to the branch point of a fork, and names its overrides and its
 * directory. */
function BranchPoint({ store, cursor }: Props) {
  const { recording, recordings } = store.state;
  const { fork, file = "" } = recordings[recording] ?? {};
  if (!fork) return null;
  const settings = fork.settings.join(", ");
  return [
    <span class="branch-point" title={settings}>
      <button
        type="button"
        class="link"
        title={`Go to event ${fork.event}, the last one shared with the parent`}
        onClick={() => void cursor.go(`goto ${fork.event}`)}
      >
        forked at {formatTime(fork.time)}
      </button>
      {fork.parent === null && " (parent not found)"}
      {settings && `: ${settings}`}
    </span>,
    <span class="folder" title={folderOf(file)}>
      saved in {folderOf(file)}
    </span>,
  ];
}

/** Names the lines and the band of one chart, which depend on its metric. If
 * several runs are overlaid, it names only the current run's line, and
 * `ChartLegend` names the runs. */
export function SeriesLegend({
  series: { lines, band },
  overlay,
  left,
}: {
  series: Series;
  overlay: Overlay;
  /** Where the y axis ends, in CSS pixels. */
  left: number;
}) {
  const named = overlay.recordings.length > 1 ? lines.slice(-1) : [...lines];
  return (
    <div class="chart-legend series" style={{ left: px(left) }}>
      {named.reverse().map(({ color, label }) => (
        <span title={label}>
          <i style={{ background: color }} /> {label}
        </span>
      ))}
      {band && (
        <span>
          <i class="band" style={{ background: band.color }} /> range of{" "}
          {band.of}
        </span>
      )}
    </div>
  );
}

/** Names the lines of all charts. Its entries select a node or hide a run. */
export function ChartLegend({
  store,
  cursor,
  overlay,
  hidden,
  setHidden,
}: Props & {
  overlay: Overlay;
  hidden: number[];
  setHidden: (recordings: number[]) => void;
}) {
  const { state } = store;
  const { run, node, recording, recordings } = state;
  const others = comparable(state);
  const swatch = (background: string) => <i style={{ background }} />;
  const toggle = (i: number) =>
    setHidden(
      hidden.includes(i)
        ? hidden.filter((other) => other !== i)
        : [...hidden, i],
    );
  return (
    <div class="chart-legend">
      {overlay.recordings.length > 1 && (
        <span>
          {swatch(recordingColor(state, recording))}{" "}
          {recordingName(recordings, recording)}
        </span>
      )}
      {others.map((i) => (
        <button
          type="button"
          class={hidden.includes(i) ? "off" : ""}
          title={`Show or hide ${recordings[i]?.file}`}
          onClick={() => toggle(i)}
        >
          {swatch(recordingColor(state, i))} {recordingName(recordings, i)}
          {i === recordings[recording]?.fork?.parent && " (parent)"}
        </button>
      ))}
      {showsAllNodes(state, overlay) &&
        run.nodes.map((entry, i) => (
          <button
            type="button"
            aria-current={i === node}
            onClick={() => store.set({ node: i === node ? null : i })}
          >
            {swatch(seriesColor(i))} {entry.name}
          </button>
        ))}
      <BranchPoint store={store} cursor={cursor} />
      {others[0] !== undefined && (
        <FirstDifference store={store} cursor={cursor} other={others[0]} />
      )}
    </div>
  );
}
