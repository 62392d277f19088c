// The bars around the panels: the header, the playback controls, and the
// graph's legend.

import { LoadState, type Run } from "./api";
import { toggleFollow } from "./progress_poller";
import { useStore } from "./hooks";
import { range } from "./value_scale";
import { toggleTheme, messageColorIndex } from "./theme";
import type { Player } from "./player";
import { RecordingMenu } from "./recording_menu";
import { isFederated } from "./roles";
import { RunStatus } from "./run_status";
import type { Store } from "./store";
import { formatNumber, describeRun, formatTime, humanize } from "./format";
import type { Cursor } from "./cursor";

/** Returns the header's status message, which may be empty. */
function statusText(run: Run): string {
  if (run.problem) return run.problem;
  if (run.state === LoadState.reading)
    return `Loading: ${run.events} events so far…`;
  if (run.state === LoadState.growing) return "";
  return run.ended
    ? run.ended.text
    : "Incomplete recording: the run did not finish.";
}

export function Header({
  store,
  cursor,
  open,
  tour,
}: {
  store: Store;
  cursor: Cursor;
  open: (recording: number) => void;
  /** Starts the tour; null hides the button. */
  tour: (() => void) | null;
}) {
  const {
    run,
    error,
    tour: step,
  } = useStore(
    store,
    "run",
    "revision",
    "recording",
    "recordings",
    "error",
    "help",
    "tour",
  );
  const status = error || statusText(run);
  return (
    <header>
      <RecordingMenu {...{ store, cursor, open }} />
      <p class="muted">{describeRun(run)}</p>
      {run.scenario.target_note && (
        <p class="muted" title={run.scenario.target_note}>
          {run.scenario.target_note}
        </p>
      )}
      {status && (
        <p class="status" role="status" title={status}>
          {status}
        </p>
      )}
      <RunStatus ended={run.ended} />
      {tour && step === null && (
        <button type="button" class="start-tour" onClick={tour}>
          Take a one-minute tour
        </button>
      )}
      <button
        type="button"
        title="Time per node and busiest links (b)"
        onClick={() => store.set({ breakdown: true })}
      >
        Time breakdown
      </button>
      <button
        type="button"
        class="plain"
        aria-label="Toggle dark mode"
        title="Toggle dark mode"
        onClick={toggleTheme}
      >
        ◐
      </button>
      <button
        type="button"
        class="plain"
        aria-label="Help"
        title="Help (?)"
        onClick={() => store.set({ help: !store.state.help })}
      >
        ?
      </button>
    </header>
  );
}

const speedFactor = 1.5;

/** Changes the playback speed by `delta` steps; negative is slower. */
export function changeSpeed(store: Store, delta: number): void {
  const { speed, run } = store.state;
  const next = speed * speedFactor ** delta;
  store.set({
    speed: Math.min(Math.max(next, run.pace / 1000), Math.max(run.end, 1)),
  });
}

export function PlaybackControls({
  store,
  cursor,
  player,
}: {
  store: Store;
  cursor: Cursor;
  player: Player;
}) {
  const { playing, speed, run, following, connected } = useStore(
    store,
    "playing",
    "speed",
    "run",
    "revision",
    "following",
    "connected",
  );
  const button = (
    label: string,
    icon: string,
    onClick: () => void,
    kind = "plain",
  ) => (
    <button
      type="button"
      class={kind}
      aria-label={label}
      title={label}
      onClick={onClick}
    >
      {icon}
    </button>
  );
  return (
    <div class="playback" role="toolbar" aria-label="Playback">
      {button(
        "Previous round (shift ←)",
        "«",
        () => void cursor.go("back round"),
      )}
      {button("Previous event (←)", "‹", () => void cursor.go("back"))}
      <button
        type="button"
        class="play"
        title="space"
        disabled={run.events === 0}
        onClick={() => player.toggle()}
      >
        {playing ? "Pause" : "Play"}
      </button>
      {button("Next event (→)", "›", () => void cursor.go("step"))}
      {button("Next round (shift →)", "»", () => void cursor.go("step round"))}
      <span class="speed">
        {button("Slower (,)", "−", () => changeSpeed(store, -1))}
        <output aria-label="Speed">
          {formatTime(Number(speed.toPrecision(2)))}/s
        </output>
        {button("Faster (.)", "+", () => changeSpeed(store, 1))}
      </span>
      <span class="space" />
      {run.state === LoadState.growing && connected && (
        <button
          type="button"
          class="live"
          aria-pressed={following}
          title="Follow the live run (l)"
          onClick={() => toggleFollow(store)}
        >
          live
        </button>
      )}
      <Clock store={store} />
    </div>
  );
}

function Clock({ store }: { store: Store }) {
  const { time, run } = useStore(store, "time", "run", "revision");
  return (
    <output class="clock" aria-label="Run time">
      {formatTime(time, run.pace / 10)}{" "}
      <span class="muted">/ {formatTime(run.end)}</span>
    </output>
  );
}

/** Larger graphs get a search field and a grouping option. */
const largeGraphNodes = 16;
/** Larger federated runs have only the population view. */
const maxGraphNodes = 5000;

/** The activities in the legend, with their tooltips. */
const activityNotes = {
  computing: "Computing a gradient",
  waiting: "Waiting for the work of another node",
  latency: "Waiting for a message that is crossing the latency of its route",
  transfer: "Waiting for a message that is being transmitted or queued",
  timer: "Waiting for a timer, such as the timeout for a lost message",
  idle: "Not started, finished, or not sampled for a round",
  down: "Crashed or stopped",
  offline: "Offline according to the availability trace",
};

/** The graph's legend and display options, and the choice between the graph and
 * the population view. */
export function Legend({ store }: { store: Store }) {
  const { colorMetric, run, moment, edges, grouped, population } = useStore(
    store,
    "colorMetric",
    "run",
    "revision",
    "moment",
    "edges",
    "grouped",
    "population",
  );
  const [low, high] = range(moment?.values ?? []);
  const kinds = run.kinds
    .map((name, i) => [name, messageColorIndex(run, i)] as const)
    .filter(([, colorIndex]) => colorIndex >= 0)
    .slice(0, 6);
  const find = (id: number) => {
    const node = run.nodes.findIndex((candidate) => candidate.id === id);
    if (node >= 0) store.set({ node });
  };
  const viewMenu = isFederated(run) && run.nodes.length <= maxGraphNodes && (
    <select
      aria-label="View"
      value={String(population)}
      onChange={(e) =>
        store.set({ population: e.currentTarget.value === "true" })
      }
    >
      <option value="false">graph</option>
      <option value="true">population</option>
    </select>
  );
  const searchField = run.nodes.length > largeGraphNodes && (
    <input
      type="number"
      aria-label="Find a node"
      placeholder="find node"
      onInput={(e) => find(e.currentTarget.valueAsNumber)}
    />
  );
  const notes = Object.entries(activityNotes).filter(
    ([activity]) => activity !== "offline" || isFederated(run),
  );
  if (population)
    return (
      <div class="legend">
        {viewMenu}
        {searchField}
      </div>
    );
  return (
    <div class="legend">
      {viewMenu}
      <select
        aria-label="Node color"
        value={colorMetric}
        onChange={(e) => store.set({ colorMetric: e.currentTarget.value })}
      >
        <option value="">activity</option>
        {run.metrics.map((metric) => (
          <option value={metric}>{humanize(metric)}</option>
        ))}
      </select>
      {colorMetric ? (
        <span class="scale">
          {Number.isFinite(low) ? formatNumber(low) : "no value yet"}{" "}
          <i class="ramp" /> {Number.isFinite(high) ? formatNumber(high) : ""}
        </span>
      ) : (
        notes.map(([activity, note]) => (
          <span title={note}>
            <i class={activity} /> {activity}
          </span>
        ))
      )}
      {kinds.map(([name, colorIndex]) => (
        <span>
          <i class={`message kind-${colorIndex + 1}`} /> {humanize(name)}
        </span>
      ))}
      <select
        aria-label="Edge width"
        value={edges}
        onChange={(e) =>
          store.set({ edges: e.currentTarget.value as typeof edges })
        }
      >
        <option value="bytes">edges by bytes</option>
        <option value="latency">edges by latency</option>
      </select>
      {run.nodes.length > largeGraphNodes && (
        <label>
          <input
            type="checkbox"
            checked={grouped}
            onChange={(e) => store.set({ grouped: e.currentTarget.checked })}
          />{" "}
          group nodes
        </label>
      )}
      {searchField}
    </div>
  );
}
