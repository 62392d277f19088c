import { Activity, clientStates, type ClientState, type Run } from "./api";
import { loadPreference, savePreference } from "./preferences";

// The light and dark themes. Canvases cannot use style sheets, so this module
// reads their colors from page.css.

export interface Theme {
  text: string;
  muted: string;
  faint: string;
  line: string;
  edge: string;
  background: string;
  accent: string;
  /** By `Activity`. */
  activities: string[];
  /** Parallel to `clientStates`. */
  clients: string[];
  kinds: string[];
  /** The colors of the lines in a chart. */
  series: string[];
  font: string;
}

/** Returns the index of a message kind's color in `Theme.kinds`, or -1 for
 * local and control events. The colors repeat after six kinds. */
export function messageColorIndex(run: Run, kind: number): number {
  let colorIndex = 0;
  for (let i = 0; i < kind; ++i)
    if (!localEventKinds.has(run.kinds[i] ?? "")) ++colorIndex;
  return localEventKinds.has(run.kinds[kind] ?? "") ? -1 : colorIndex % 6;
}

const localEventKinds = new Set([
  "start",
  "stop",
  "evaluation_due",
  "edge_full",
  "transfer_progress",
  "gradient_ready",
  "timer",
  "crash",
  "down",
  "proposal",
  "view",
]);

/** All values of `Activity`, in ascending order. */
export const activities = Object.values(Activity).filter(
  (value) => typeof value === "number",
);

export function activityColor(activity: Activity): string {
  return currentTheme().activities[activity] ?? "";
}

export function clientColor(state: ClientState): string {
  return currentTheme().clients[clientStates.indexOf(state)] ?? "";
}

let cachedTheme: Theme | undefined;
const listeners: (() => void)[] = [];

function readTheme(): Theme {
  const style = getComputedStyle(document.documentElement);
  const value = (name: string) => style.getPropertyValue(`--${name}`).trim();
  return {
    text: value("text"),
    muted: value("muted"),
    faint: value("faint"),
    line: value("line"),
    edge: value("edge"),
    background: value("background"),
    accent: value("accent"),
    activities: activities.map((activity) => value(Activity[activity])),
    clients: clientStates.map(value),
    kinds: [1, 2, 3, 4, 5, 6].map((i) => value(`kind-${i}`)),
    series: [1, 2, 3, 4, 5, 6, 7, 8].map((i) => value(`series-${i}`)),
    font: style.fontFamily,
  };
}

export function currentTheme(): Theme {
  cachedTheme ??= readTheme();
  return cachedTheme;
}

export function onThemeChange(listener: () => void): void {
  listeners.push(listener);
}

function notifyThemeChange(): void {
  cachedTheme = undefined;
  for (const listener of listeners) listener();
}

matchMedia("(prefers-color-scheme: dark)").addEventListener(
  "change",
  notifyThemeChange,
);

/** Switches between light and dark, overriding the system preference. */
export function toggleTheme(): void {
  const root = document.documentElement;
  const dark = getComputedStyle(root).colorScheme === "dark";
  root.dataset.theme = dark ? "light" : "dark";
  savePreference("theme", root.dataset.theme);
  notifyThemeChange();
}

export function restoreTheme(): void {
  const theme = loadPreference("theme");
  if (theme) document.documentElement.dataset.theme = theme;
}

export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

// The colorblind-safe cividis colormap.
const cividis = [
  [0, 34, 78],
  [50, 65, 109],
  [87, 93, 109],
  [112, 113, 115],
  [138, 134, 120],
  [165, 156, 116],
  [195, 179, 105],
  [225, 204, 85],
  [254, 232, 56],
] as const;

/** Maps a value in [0, 1] to a CSS color. */
export function colormap(fraction: number): string {
  const at = Math.min(Math.max(fraction, 0), 1) * (cividis.length - 1);
  const i = Math.min(Math.floor(at), cividis.length - 2);
  const low = cividis[i] as readonly number[];
  const high = cividis[i + 1] as readonly number[];
  const mix = low.map((level, channel) =>
    Math.round(level + ((high[channel] as number) - level) * (at - i)),
  );
  return `rgb(${mix.join(",")})`;
}
