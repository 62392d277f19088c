import { Progress, type Run } from "./api";
import { follow } from "./growth";
import { useKeys } from "./hooks";
import { range, toggleTheme, toneOf } from "./look";
import type { Player } from "./player";
import type { Store } from "./store";
import { nameOf, numberText, summary, timeText, words } from "./text";
import type { Walk } from "./walk";

/** How the run is, if there is something to say. */
function stateOf(run: Run): string {
  if (run.problem) return run.problem;
  if (run.state === Progress.reading)
    return `Reading: ${run.events} events so far…`;
  if (run.state === Progress.growing) return "";
  return run.ended ? run.ended.text : "This run was cut off.";
}

export function Header({
  store,
  open,
  tour,
}: {
  store: Store;
  open: (recording: number) => void;
  /** Takes a newcomer along; null for who has been there. */
  tour: (() => void) | null;
}) {
  const {
    run,
    recordings,
    recording,
    problem,
    tour: step,
  } = useKeys(
    store,
    "run",
    "grown",
    "recording",
    "recordings",
    "problem",
    "help",
    "tour",
  );
  const told = problem || stateOf(run);
  return (
    <header>
      {recordings.length > 1 ? (
        <select
          aria-label="Recording"
          value={recording}
          onChange={(e) => open(Number(e.currentTarget.value))}
        >
          {recordings.map((x, i) => (
            <option value={i} title={x.file}>
              {nameOf(recordings, i)}
            </option>
          ))}
        </select>
      ) : (
        <h1 title={run.file}>{run.name}</h1>
      )}
      <p class="quiet">{summary(run)}</p>
      {told && (
        <p class="told" role="status" title={told}>
          {told}
        </p>
      )}
      {tour && step === null && (
        <button type="button" onClick={tour}>
          New here? A tour of one minute
        </button>
      )}
      <button
        type="button"
        class="plain"
        aria-label="Light or dark"
        title="Light or dark"
        onClick={toggleTheme}
      >
        ◐
      </button>
      <button
        type="button"
        class="plain"
        aria-label="Keys"
        title="Keys (?)"
        onClick={() => store.set({ help: !store.state.help })}
      >
        ?
      </button>
    </header>
  );
}

const speeds = 1.5;

/** "a hundredth of the speed of the run", as a time that passes in a second. */
export function faster(store: Store, by: number): void {
  const { speed, run } = store.state;
  const next = speed * speeds ** by;
  store.set({
    speed: Math.min(Math.max(next, run.pace / 1000), Math.max(run.end, 1)),
  });
}

export function Transport({
  store,
  walk,
  player,
}: {
  store: Store;
  walk: Walk;
  player: Player;
}) {
  const { playing, speed, run, following } = useKeys(
    store,
    "playing",
    "speed",
    "run",
    "grown",
    "following",
  );
  const button = (
    label: string,
    sign: string,
    act: () => void,
    kind = "plain",
  ) => (
    <button
      type="button"
      class={kind}
      aria-label={label}
      title={label}
      onClick={act}
    >
      {sign}
    </button>
  );
  return (
    <div class="transport" role="toolbar" aria-label="Time">
      {button(
        "Back one round (shift ←)",
        "«",
        () => void walk.go("back round"),
      )}
      {button("Back one event (←)", "‹", () => void walk.go("back"))}
      <button
        type="button"
        class="play"
        title="space"
        disabled={run.events === 0}
        onClick={() => player.toggle()}
      >
        {playing ? "Pause" : "Play"}
      </button>
      {button("Next event (→)", "›", () => void walk.go("step"))}
      {button("Next round (shift →)", "»", () => void walk.go("step round"))}
      <span class="speed">
        {button("Slower (,)", "−", () => faster(store, -1))}
        <output aria-label="Speed">
          {timeText(Number(speed.toPrecision(2)))} a second
        </output>
        {button("Faster (.)", "+", () => faster(store, 1))}
      </span>
      <span class="space" />
      {run.state === Progress.growing && (
        <button
          type="button"
          class="live"
          aria-pressed={following}
          title="Stay with the run (l)"
          onClick={() => follow(store)}
        >
          live
        </button>
      )}
      <Clock store={store} />
    </div>
  );
}

function Clock({ store }: { store: Store }) {
  const { time, run } = useKeys(store, "time", "run", "grown");
  return (
    <output class="clock" aria-label="Time of the run">
      {timeText(time, run.pace / 10)}{" "}
      <span class="quiet">/ {timeText(run.end)}</span>
    </output>
  );
}

/** Among more nodes than these, one is found by its number. */
const crowd = 16;

/** What the colours of the graph mean, and what they are chosen by. */
export function Legend({ store }: { store: Store }) {
  const { colour, run, moment, edges, grouped } = useKeys(
    store,
    "colour",
    "run",
    "grown",
    "moment",
    "edges",
    "grouped",
  );
  const [low, high] = range(moment?.values ?? []);
  const kinds = run.kinds
    .map((name, i) => [name, toneOf(run, i)] as const)
    .filter(([, tone]) => tone >= 0)
    .slice(0, 6);
  const find = (id: number) => {
    const node = run.nodes.findIndex((x) => x.id === id);
    if (node >= 0) store.set({ node });
  };
  return (
    <div class="legend">
      <select
        aria-label="Colour of nodes"
        value={colour}
        onChange={(e) => store.set({ colour: e.currentTarget.value })}
      >
        <option value="">what nodes do</option>
        {run.metrics.map((x) => (
          <option value={x}>{words(x)}</option>
        ))}
      </select>
      {colour ? (
        <span class="scale">
          {Number.isFinite(low) ? numberText(low) : "no value yet"}{" "}
          <i class="ramp" /> {Number.isFinite(high) ? numberText(high) : ""}
        </span>
      ) : (
        ["computing", "waiting", "idle", "down"].map((x) => (
          <span>
            <i class={x} /> {x}
          </span>
        ))
      )}
      {kinds.map(([name, tone]) => (
        <span>
          <i class={`message kind-${tone + 1}`} /> {words(name)}
        </span>
      ))}
      <select
        aria-label="Width of edges"
        value={edges}
        onChange={(e) =>
          store.set({ edges: e.currentTarget.value as typeof edges })
        }
      >
        <option value="bytes">edges by bytes</option>
        <option value="way">edges by delay</option>
      </select>
      {run.nodes.length > crowd && (
        <label>
          <input
            type="checkbox"
            checked={grouped}
            onChange={(e) => store.set({ grouped: e.currentTarget.checked })}
          />{" "}
          in groups
        </label>
      )}
      {run.nodes.length > crowd && (
        <input
          type="number"
          aria-label="Find a node"
          placeholder="find node"
          onInput={(e) => find(e.currentTarget.valueAsNumber)}
        />
      )}
    </div>
  );
}
