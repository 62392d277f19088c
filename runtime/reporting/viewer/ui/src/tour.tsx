import { useEffect } from "preact/hooks";
import { useKeys } from "./hooks";
import { remember } from "./memory";
import type { Player } from "./player";
import type { Store } from "./store";
import type { Walk } from "./walk";

interface Step {
  title: string;
  text: string;
  /** What it is about. */
  about: string;
  begin?: (x: { store: Store; walk: Walk; player: Player }) => unknown;
}

// The run of runtime/reporting/viewer/tour.cpp: four peers in a ring, of which node 2 takes
// three times as long for a gradient.
const steps: Step[] = [
  {
    title: "Four nodes train one net",
    text: "Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters on their way to a neighbour.",
    about: ".graph",
    begin: ({ store, player }) => {
      store.set({ node: null, chain: [] });
      if (!store.state.playing) player.toggle();
    },
  },
  {
    title: "Who waits for whom?",
    text: "Node 2 is slow. Its neighbours cannot go on without its parameters: a dotted arrow leads from each node that waits to the one it waits for.",
    about: ".graph",
    begin: ({ walk }) => walk.go("goto 24ms"),
  },
  {
    title: "The same over time",
    text: "A lane for each node: blue computes, yellow waits. Drag in here to go through time, turn the wheel to zoom, click an event to go there.",
    about: ".timeline",
    begin: ({ walk, store }) =>
      walk.window([
        0,
        Math.min(store.state.run.end, 12 * store.state.run.pace),
      ]),
  },
  {
    title: "Why?",
    text: "Every event knows its cause. This is the chain that led here: follow the line back, and you find out for whom node 0 has waited.",
    about: ".aside",
    begin: async ({ walk }) => {
      await walk.go("goto 100ms");
      await walk.why();
    },
  },
  {
    title: "Inside a node",
    text: "Its parameters layer by layer, what it is sent, and what it makes of test pictures right now. Click any circle to look into it.",
    about: ".aside",
    begin: ({ store }) => store.set({ chain: [], node: 2 }),
  },
  {
    title: "The whole run",
    text: "A curve of whatever was measured. Drag over a part of it to look closer; the lanes below follow.",
    about: ".curve",
    begin: ({ store }) => store.set({ node: null }),
  },
  {
    title: "What if?",
    text: "Press f at any moment, and a new run goes on from there, with a link that is slower, or without one of the nodes. Both are shown side by side. Press ? for all keys.",
    about: ".aside",
  },
];

/** Explains the page step by step, on a run that has something to see. */
export function Tour({
  store,
  walk,
  player,
  end,
}: {
  store: Store;
  walk: Walk;
  player: Player;
  end: () => void;
}) {
  const { tour } = useKeys(store, "tour");
  const step = tour === null ? undefined : steps[tour];
  useEffect(() => {
    if (!step) return undefined;
    remember("toured", "yes");
    void step.begin?.({ store, walk, player });
    const place = document.querySelector(step.about);
    place?.classList.add("told-of");
    return () => place?.classList.remove("told-of");
  }, [tour]);
  if (tour === null || !step) return null;
  const last = tour === steps.length - 1;
  return (
    <section
      class={`tour ${step.about === ".aside" ? "" : "right"}`}
      role="dialog"
      aria-label="Tour"
      aria-live="polite"
    >
      <p class="quiet">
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
            Leave
          </button>
        )}
      </p>
    </section>
  );
}
