import { useEffect } from "preact/hooks";
import { useStore } from "./hooks";
import { savePreference } from "./preferences";
import type { Player } from "./player";
import { stepSpeed, type Store } from "./store";
import type { Cursor } from "./cursor";

interface Step {
  title: string;
  text: string;
  /** CSS selector of the element to highlight. */
  selector: string;
  onEnter?: (page: { store: Store; cursor: Cursor; player: Player }) => unknown;
}

// The steps describe the demo run in ../../background_runs.cpp: a ring of
// four peers in which node 2 is three times slower.
const steps: Step[] = [
  {
    title: "Four nodes train one model",
    text: "Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in flight to a neighbor.",
    selector: ".graph",
    onEnter: ({ store, player }) => {
      store.set({ node: null, chain: [], speed: stepSpeed(store.state.run) });
      if (!store.state.playing) player.toggle();
    },
  },
  {
    title: "Stragglers",
    text: "Node 2 is slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",
    selector: ".graph",
    onEnter: ({ cursor }) => cursor.go("goto 24ms"),
  },
  {
    title: "Timeline",
    text: "Each node has a lane: blue is compute time, yellow is waiting for another node, and green is latency. Drag to seek, scroll to zoom, or click an event to jump to it.",
    selector: ".timeline",
    onEnter: ({ cursor, store }) =>
      cursor.window([
        0,
        Math.min(store.state.run.end, 12 * store.state.run.pace),
      ]),
  },
  {
    title: "Causal chain",
    text: "Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",
    selector: ".aside",
    onEnter: async ({ cursor }) => {
      await cursor.go("goto 100ms");
      await cursor.why();
    },
  },
  {
    title: "Node inspector",
    text: "Click a node to inspect its parameters by layer, its pending messages, and its predictions on test images.",
    selector: ".aside",
    onEnter: ({ store }) => store.set({ chain: [], node: 2 }),
  },
  {
    title: "Metrics",
    text: "The charts plot any recorded metrics over the whole run. Drag to select the range that the timeline shows.",
    selector: ".charts",
    onEnter: ({ store }) => store.set({ node: null }),
  },
  {
    title: "Forking",
    text: "Press f to branch the run at the current event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for all shortcuts.",
    selector: ".aside",
  },
];

/** A guided tour of the viewer on a demo run. */
export function Tour({
  store,
  cursor,
  player,
  end,
}: {
  store: Store;
  cursor: Cursor;
  player: Player;
  end: () => void;
}) {
  const { tour } = useStore(store, "tour");
  const step = tour === null ? undefined : steps[tour];
  useEffect(() => {
    if (!step) return undefined;
    savePreference("toured", "yes");
    void step.onEnter?.({ store, cursor, player });
    const target = document.querySelector(step.selector);
    target?.classList.add("tour-target");
    return () => target?.classList.remove("tour-target");
  }, [tour]);
  if (tour === null || !step) return null;
  const last = tour === steps.length - 1;
  return (
    <section
      class={`tour ${step.selector === ".aside" ? "" : "right"}`}
      role="dialog"
      aria-label="Tour"
      aria-live="polite"
    >
      <p class="muted">
        {tour + 1} of {steps.length}
      </p>
      <h2>{step.title}</h2>
      <p>{step.text}</p>
      <p>
        {tour > 0 && (
          <button type="button" onClick={() => store.set({ tour: tour - 1 })}>
            Back
          </button>
        )}{" "}
        <button
          type="button"
          class="play"
          onClick={() => (last ? end() : store.set({ tour: tour + 1 }))}
        >
          {last ? "Done" : "Next"}
        </button>{" "}
        {!last && (
          <button type="button" class="plain" onClick={end}>
            Skip
          </button>
        )}
      </p>
    </section>
  );
}
