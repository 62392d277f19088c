import { faster } from "./bars";
import { pin } from "./event_card";
import { toggleTheme } from "./look";
import { follow } from "./growth";
import type { Player } from "./player";
import { askToMark } from "./prompt";
import type { Store } from "./store";
import type { Walk } from "./walk";

/** The whole page by keyboard alone. */
export function listenToKeys(store: Store, walk: Walk, player: Player): void {
  const node = (by: number) => {
    const { node: now, run } = store.state;
    const count = run.nodes.length;
    store.set({
      node:
        now === null ? (by > 0 ? 0 : count - 1) : (now + by + count) % count,
    });
  };
  const actions: Record<string, (shift: boolean) => void> = {
    " ": () => player.toggle(),
    ArrowRight: (shift) => void walk.go(shift ? "step round" : "step"),
    ArrowLeft: (shift) => void walk.go(shift ? "back round" : "back"),
    Home: () => void walk.go("goto start"),
    End: () => void walk.go("goto end"),
    ",": () => faster(store, -1),
    ".": () => faster(store, 1),
    "+": () => walk.zoom(0.5),
    "=": () => walk.zoom(0.5),
    "-": () => walk.zoom(2),
    "0": () => walk.window([0, store.state.run.end]),
    ArrowDown: () => node(1),
    ArrowUp: () => node(-1),
    w: () => void walk.why(),
    f: () => store.set({ forking: store.state.can.fork }),
    p: () => pin(store),
    m: () => askToMark(),
    l: () => follow(store),
    g: () => store.set({ grouped: !store.state.grouped }),
    a: () => store.set({ arrows: !store.state.arrows }),
    t: () => toggleTheme(),
    "/": () => document.getElementById("prompt")?.focus(),
    "?": () => store.set({ help: !store.state.help }),
    Escape: () =>
      store.set(
        store.state.help
          ? { help: false }
          : { node: null, chain: [], tour: null, problem: "" },
      ),
  };
  addEventListener("keydown", (e) => {
    const at = e.target as HTMLElement;
    if (
      e.ctrlKey ||
      e.metaKey ||
      e.altKey ||
      at.closest("input, select, textarea")
    )
      return;
    // A button that has the focus is pressed by the space bar.
    if (e.key === " " && at.closest("button")) return;
    const action = actions[e.key];
    if (!action) return;
    e.preventDefault();
    action(e.shiftKey);
  });
}
