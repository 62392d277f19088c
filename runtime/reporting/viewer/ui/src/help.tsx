// The help dialog. Keep its list of keys in sync with shortcuts.ts.

import { Dialog } from "./dialog";
import { useStore } from "./hooks";
import type { Store } from "./store";

const shortcuts: [string, string][] = [
  ["space", "play or pause"],
  ["→  ←", "next or previous event"],
  ["shift →  ←", "next or previous round"],
  ["home  end", "go to the start or end"],
  [",  .", "slower, faster"],
  ["+  −  0", "zoom in, zoom out, whole run"],
  ["↑  ↓", "select a node"],
  ["w", "show the causal chain"],
  ["f", "fork the run at this event"],
  ["b", "show the time breakdown"],
  ["c", "expand the charts"],
  ["p", "pin this event for comparison"],
  ["m", "bookmark this event"],
  ["l", "follow a live run"],
  ["g", "toggle node grouping"],
  ["a", "toggle messages in the timeline"],
  ["/", "enter a debugger command"],
  ["esc", "clear the selection"],
  ["t", "toggle dark mode"],
];

export function HelpDialog({
  store,
  tour,
}: {
  store: Store;
  tour: () => void;
}) {
  const { help } = useStore(store, "help");
  if (!help) return null;
  const close = () => store.set({ help: false });
  return (
    <Dialog label="Help" close={close}>
      <h2>Using the viewer</h2>
      <p>
        Circles are nodes; they fill while they compute a gradient. Dots on
        edges are messages in flight. A dotted arrow points from a blocked node
        to the node whose work it is waiting for. A node that waits only for the
        network or a timer has another color and no arrow. The charts plot
        metrics over the whole run; the timeline shows the highlighted range,
        with one lane per node.
      </p>
      <p>
        A federated run with many clients shows their counts by state instead of
        the graph, and has lanes only for the clients of the current round.
      </p>
      <p>
        Drag on a chart to select a range. On the timeline, drag to seek and
        scroll to zoom.
      </p>
      <dl class="keys">
        {shortcuts.map(([key, description]) => [
          <dt>
            <kbd>{key}</kbd>
          </dt>,
          <dd>{description}</dd>,
        ])}
      </dl>
      <button type="button" autofocus onClick={close}>
        Close
      </button>{" "}
      {store.state.capabilities.tour && (
        <button type="button" onClick={tour}>
          Take the tour
        </button>
      )}{" "}
      <a class="muted" href="/licenses.txt">
        Licenses
      </a>
    </Dialog>
  );
}
