import { useEffect, useState } from "preact/hooks";
import { ask, Progress } from "./api";
import type { Curve } from "./curve";
import { save } from "./curve_files";
import { useKeys } from "./hooks";
import type { Store } from "./store";
import { nameOf, timeText, words } from "./text";
import type { Walk } from "./walk";

/** Where this run and another one part, if they have anything in common. */
function Parting({ store, walk }: { store: Store; walk: Walk }) {
  const { recording, recordings, run } = useKeys(store, "run", "recordings");
  const [found, tell] = useState<{ event: number | null; time: number } | null>(
    null,
  );
  const other = recording === 0 ? 1 : 0;
  const whole = run.state === Progress.whole;
  useEffect(() => {
    let wanted = true;
    tell(null);
    if (recordings.length > 1 && whole)
      ask<{ event: number | null; time: number }>("apart", { recording, other })
        .then((x) => wanted && tell(x))
        .catch(() => undefined); // another kind of run
    return () => {
      wanted = false;
    };
  }, [recording, recordings.length, whole, run]);
  // Any two runs begin alike.
  const alike = run.first + 2 * run.nodes.length;
  if (!found || (found.event !== null && found.event < alike)) return null;
  const name = nameOf(recordings, other);
  if (found.event === null) return <span>the same as {name}</span>;
  return (
    <button
      type="button"
      class="plain"
      title={`The same as ${name} until then`}
      onClick={() => void walk.go(`goto ${found.event}`)}
    >
      parts from {name} at {timeText(found.time)}
    </button>
  );
}

/** What the curve shows, and how. */
export function CurveBar({
  store,
  walk,
  curve,
}: {
  store: Store;
  walk: Walk;
  curve: () => Curve;
}) {
  const { run, metric, recordings, recording } = useKeys(
    store,
    "run",
    "grown",
    "metric",
    "recordings",
  );
  const [{ log, smooth }, change] = useState({ log: false, smooth: false });
  const others = recordings
    .map((_, i) => nameOf(recordings, i))
    .filter((_, i) => i !== recording);
  const toggle = (what: "log" | "smooth") => {
    const next = { log, smooth, [what]: what === "log" ? !log : !smooth };
    change(next);
    curve().look = next;
  };
  const name = `${run.name}-${metric}`;
  return (
    <>
      <Parting store={store} walk={walk} />
      {others.length > 0 && (
        <span title={others.join(", ")}>dashed: {others.join(", ")}</span>
      )}
      <select
        aria-label="Curve"
        value={metric}
        onChange={(e) => store.set({ metric: e.currentTarget.value })}
      >
        {run.metrics.map((x) => (
          <option value={x}>{words(x)}</option>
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
        title="Save the curves as a table"
        onClick={() => save(curve().csv(), "text/csv", `${name}.csv`)}
      >
        CSV
      </button>
      <button
        type="button"
        class="plain"
        title="Save the curves as a picture"
        onClick={() => save(curve().svg(), "image/svg+xml", `${name}.svg`)}
      >
        SVG
      </button>
    </>
  );
}
