import { changeSpeed } from "./toolbars";
import { togglePin } from "./event_card";
import { openForkDialog } from "./fork";
import { toggleTheme } from "./theme";
import { toggleFollow } from "./progress_poller";
import type { Player } from "./player";
import { promptForBookmark } from "./prompt";
import { laneOrder } from "./roles";
import type { Store } from "./store";
import type { Cursor } from "./cursor";

/** Installs the global keyboard shortcuts. */
export function installShortcuts(
  store: Store,
  cursor: Cursor,
  player: Player,
  endTour: () => void,
): void {
  // Moves up or down the timeline's lanes, and wraps around at the ends.
  const moveSelection = (delta: number) => {
    const { node: selected } = store.state;
    const order = laneOrder(store.state);
    const lane =
      selected === null ? Math.min(delta, 0) : order.indexOf(selected) + delta;
    store.set({ node: order.at(lane % order.length) ?? null });
  };
  // `cursor.go` runs a debugger command. Its "step" and "back" move by one
  // event, not by a training step.
  const actions: Record<string, (shift: boolean) => void> = {
    " ": () => player.toggle(),
    ArrowRight: (shift) => void cursor.go(shift ? "step round" : "step"),
    ArrowLeft: (shift) => void cursor.go(shift ? "back round" : "back"),
    Home: () => void cursor.go("goto start"),
    End: () => void cursor.go("goto end"),
    ",": () => changeSpeed(store, -1),
    ".": () => changeSpeed(store, 1),
    "+": () => cursor.zoom(0.5),
    "=": () => cursor.zoom(0.5),
    "-": () => cursor.zoom(2),
    "0": () => cursor.window([0, store.state.run.end]),
    ArrowDown: () => moveSelection(1),
    ArrowUp: () => moveSelection(-1),
    w: () => void cursor.why(),
    f: () => openForkDialog(store),
    b: () => store.set({ breakdown: !store.state.breakdown }),
    c: () => store.set({ expanded: !store.state.expanded }),
    p: () => togglePin(store),
    m: () => promptForBookmark(),
    l: () => toggleFollow(store),
    g: () => store.set({ grouped: !store.state.grouped }),
    a: () => store.set({ arrows: !store.state.arrows }),
    t: () => toggleTheme(),
    "/": () => {
      const prompt = document.querySelector<HTMLInputElement>("#prompt");
      prompt?.focus();
      prompt?.select();
    },
    "?": () => store.set({ help: !store.state.help }),
    Escape: () => {
      if (store.state.help || store.state.breakdown) {
        store.set({ help: false, breakdown: false });
        return;
      }
      store.set({ node: null, chain: [], error: "" });
      if (store.state.tour !== null) endTour();
    },
  };
  addEventListener("keydown", (e) => {
    const target = e.target as HTMLElement;
    if (
      e.ctrlKey ||
      e.metaKey ||
      e.altKey ||
      target.closest("input, select, textarea")
    )
      return;
    // The fork dialog describes the current event, so nothing may move.
    if (store.state.forking) {
      if (e.key === "Escape") store.set({ forking: false });
      return;
    }
    // Space activates a focused button.
    if (e.key === " " && target.closest("button")) return;
    const action = actions[e.key];
    if (!action) return;
    e.preventDefault();
    action(e.shiftKey);
  });
}
