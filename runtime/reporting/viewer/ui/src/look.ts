import type { Run } from "./api";
import { recall, remember } from "./memory";

// Colours come from page.css, so that they follow the light and dark theme.

export interface Look {
  ink: string;
  quiet: string;
  faint: string;
  line: string;
  edge: string;
  paper: string;
  accent: string;
  computing: string;
  waiting: string;
  idle: string;
  down: string;
  kinds: string[];
  font: string;
}

/** Which of the colours a kind of message has; -1 for what a node does by
 * itself, and what it is told of the run. */
export function toneOf(run: Run, kind: number): number {
  let tone = 0;
  for (let i = 0; i < kind; ++i) if (!own.has(run.kinds[i] ?? "")) ++tone;
  return own.has(run.kinds[kind] ?? "") ? -1 : tone % 6;
}

const own = new Set([
  "start",
  "stop",
  "gradient_ready",
  "timer",
  "crash",
  "down",
  "proposal",
  "view",
]);

let look: Look | undefined;
const listeners: (() => void)[] = [];

function read(): Look {
  const style = getComputedStyle(document.documentElement);
  const value = (name: string) => style.getPropertyValue(`--${name}`).trim();
  return {
    ink: value("ink"),
    quiet: value("quiet"),
    faint: value("faint"),
    line: value("line"),
    edge: value("edge"),
    paper: value("paper"),
    accent: value("accent"),
    computing: value("computing"),
    waiting: value("waiting"),
    idle: value("idle"),
    down: value("down"),
    kinds: [1, 2, 3, 4, 5, 6].map((i) => value(`kind-${i}`)),
    font: style.fontFamily,
  };
}

export function colours(): Look {
  look ??= read();
  return look;
}

export function onTheme(f: () => void): void {
  listeners.push(f);
}

function changed(): void {
  look = undefined;
  for (const listener of listeners) listener();
}

matchMedia("(prefers-color-scheme: dark)").addEventListener("change", changed);

/** "light", "dark", or what the system says. */
export function toggleTheme(): void {
  const root = document.documentElement;
  const dark = getComputedStyle(root).colorScheme === "dark";
  root.dataset.theme = dark ? "light" : "dark";
  remember("theme", root.dataset.theme);
  changed();
}

export function rememberTheme(): void {
  const theme = recall("theme");
  if (theme) document.documentElement.dataset.theme = theme;
}

export const calm = matchMedia("(prefers-reduced-motion: reduce)");

// Cividis: the same to all eyes, and in grey.
const ramp = [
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

/** The colour of a share from 0 to 1. */
export function shade(x: number): string {
  const at = Math.min(Math.max(x, 0), 1) * (ramp.length - 1);
  const i = Math.min(Math.floor(at), ramp.length - 2);
  const low = ramp[i] as readonly number[];
  const high = ramp[i + 1] as readonly number[];
  const mix = low.map((y, k) =>
    Math.round(y + ((high[k] as number) - y) * (at - i)),
  );
  return `rgb(${mix.join(",")})`;
}

/** The least and the largest of these. */
export function range(values: (number | null)[]): [number, number] {
  let low = Number.POSITIVE_INFINITY;
  let high = Number.NEGATIVE_INFINITY;
  for (const x of values) {
    if (x === null) continue;
    low = Math.min(low, x);
    high = Math.max(high, x);
  }
  return [low, high];
}

/** A canvas as large as its place, sharp on every screen. */
export class Sheet {
  readonly canvas = document.createElement("canvas");
  width = 0;
  height = 0;
  #pen: CanvasRenderingContext2D;

  constructor(place: HTMLElement, redraw: () => void) {
    place.append(this.canvas);
    this.#pen = this.canvas.getContext("2d") as CanvasRenderingContext2D;
    new ResizeObserver(() => {
      this.width = place.clientWidth;
      this.height = place.clientHeight;
      redraw();
    }).observe(place);
    onTheme(redraw);
  }

  /** A clean sheet, in CSS pixels. */
  clear(): CanvasRenderingContext2D {
    const scale = devicePixelRatio;
    const width = Math.round(this.width * scale);
    const height = Math.round(this.height * scale);
    if (this.canvas.width !== width || this.canvas.height !== height) {
      this.canvas.width = width;
      this.canvas.height = height;
    }
    this.#pen.setTransform(scale, 0, 0, scale, 0, 0);
    this.#pen.clearRect(0, 0, this.width, this.height);
    return this.#pen;
  }
}
