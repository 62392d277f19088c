import { Dialog } from "./dialog";
import { useKeys } from "./hooks";
import type { Store } from "./store";

const keys: [string, string][] = [
  ["space", "play or pause"],
  ["→  ←", "next event, event before"],
  ["shift →  ←", "a round on, a round back"],
  ["home  end", "start and end of the run"],
  [",  .", "slower, faster"],
  ["+  −  0", "zoom in, zoom out, whole run"],
  ["↑  ↓", "choose a node"],
  ["w", "why did this happen?"],
  ["f", "what if, from here on, …?"],
  ["p", "pin this moment, to compare others with it"],
  ["m", "mark this place"],
  ["l", "stay with a run that goes on"],
  ["g", "many nodes as few groups, or one by one"],
  ["a", "arrows of messages on or off"],
  ["/", "ask: any command of the replay prompt"],
  ["esc", "forget the node and the causes"],
  ["t", "light or dark"],
];

export function Help({ store, tour }: { store: Store; tour: () => void }) {
  const { help } = useKeys(store, "help");
  if (!help) return null;
  const close = () => store.set({ help: false });
  return (
    <Dialog label="Keys" close={close}>
      <h2>How to read this page</h2>
      <p>
        Circles are nodes; they fill while they compute a gradient. Dots on
        lines are messages. A dotted arrow leads from a node that waits to the
        one it waits for. Below is the whole run as a curve, and the marked part
        of it as a lane for each node.
      </p>
      <p>
        Drag over the curve to look closer, drag in the lanes to go through
        time, turn the wheel to zoom.
      </p>
      <dl class="keys">
        {keys.map(([key, what]) => [
          <dt>
            <kbd>{key}</kbd>
          </dt>,
          <dd>{what}</dd>,
        ])}
      </dl>
      <button type="button" autofocus onClick={close}>
        Close
      </button>{" "}
      {store.state.can.tour && (
        <button type="button" onClick={tour}>
          Take the tour
        </button>
      )}{" "}
      <a class="quiet" href="/licences.txt">
        Licences
      </a>
    </Dialog>
  );
}
