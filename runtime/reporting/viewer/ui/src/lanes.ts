import { Doing, type Lanes, type RunEvent, type Traffic } from "./api";
import { colours, toneOf } from "./look";
import type { State } from "./store";
import { timeText } from "./text";
import { ticks } from "./ticks";
import { chains } from "./walk";

/** The space for names, the same as that of the curve's numbers. */
export const gutter = 76;
export const ruler = 22;
const arrows_drawn = 400;

/** Where things lie on the sheet of the timeline. */
export interface LanePlaces {
  width: number;
  height: number;
  lane: number;
  first: number;
  x(time: number): number;
  middle(node: number): number;
}

type Pen = CanvasRenderingContext2D;

/** Round times, and lines below them. */
export function drawRuler(pen: Pen, places: LanePlaces, state: State): void {
  const look = colours();
  const { run, window } = state;
  const [from, to] = window;
  pen.font = `11px ${look.font}`;
  pen.textBaseline = "middle";
  pen.textAlign = "center";
  const { at, grain } = ticks(from, to, places.width / 110);
  for (const time of at) {
    if (time < 0 || time > run.end) continue;
    const x = places.x(time);
    pen.strokeStyle = look.line;
    pen.lineWidth = 1;
    pen.beginPath();
    pen.moveTo(x, ruler - 4);
    pen.lineTo(x, places.height);
    pen.stroke();
    if (x < gutter + 22 || x > places.width - 22) continue; // half of it would be seen
    pen.fillStyle = look.quiet;
    pen.fillText(timeText(time, grain), x, ruler / 2);
  }
}

/** The nodes, left of their lanes. */
export function drawNames(pen: Pen, places: LanePlaces, state: State): void {
  const look = colours();
  const { node, run } = state;
  pen.textAlign = "right";
  pen.textBaseline = "middle";
  for (
    let i = places.first;
    i < run.nodes.length && places.middle(i) < places.height + 10;
    ++i
  ) {
    pen.font = `${i === node ? 600 : 400} 12px ${look.font}`;
    pen.fillStyle = i === node ? look.accent : look.quiet;
    const x = run.nodes[i];
    pen.fillText(
      `${x?.role === "parameter_server" ? "server" : "node"} ${x?.id}`,
      gutter - 10,
      places.middle(i),
    );
  }
}

/** What nodes do. */
export function drawBars(pen: Pen, places: LanePlaces, all: Lanes): void {
  const look = colours();
  const tones = [look.idle, look.computing, look.waiting, look.down];
  const high = Math.max(6, places.lane - 6);
  const { from, to, lanes } = all;
  for (const { node, stretches, shades } of lanes) {
    const top = places.middle(node) - high / 2;
    for (const [begin, end, what] of stretches ?? []) {
      const x = places.x(begin);
      pen.fillStyle = tones[what] ?? "";
      const thin = what === Doing.idle || what === Doing.waiting;
      // A gap between two computations shows that they are two.
      const wide = Math.max(
        places.x(end) - x - (what === Doing.computing ? 1 : 0),
        0.75,
      );
      pen.fillRect(
        x,
        thin ? top + high * 0.35 : top,
        wide,
        thin ? high * 0.3 : high,
      );
    }
    if (!shades) continue;
    const step = (to - from) / shades.length;
    for (let i = 0; i < shades.length; ++i) {
      const letter = shades[i] as string;
      const x = places.x(from + i * step);
      const wide = places.x(from + (i + 1) * step) - x + 0.5;
      const share =
        letter === "-" || letter === "!" ? 0 : (letter.charCodeAt(0) - 65) / 25;
      if (letter === "-") {
        pen.fillStyle = look.idle;
        pen.fillRect(x, top + high * 0.35, wide, high * 0.3);
        continue;
      }
      pen.fillStyle = letter === "!" ? look.down : look.waiting;
      pen.fillRect(x, top, wide, high);
      pen.fillStyle = look.computing;
      pen.fillRect(x, top + high * (1 - share), wide, high * share);
    }
  }
}

/** Messages as arrows, and whatever was handled as points, if there is room. */
export function drawPassing(
  pen: Pen,
  places: LanePlaces,
  traffic: Traffic,
  state: State,
): void {
  const { whole, messages, events } = traffic;
  const { arrows, node, run } = state;
  const { kinds, ink } = colours();
  const drawn = arrows && messages <= arrows_drawn;
  for (const [, kind, source, to, begin, time] of events) {
    const x = places.x(time);
    if (drawn && source >= 0) {
      pen.globalAlpha =
        node === null || node === source || node === to ? 0.55 : 0.12;
      pen.strokeStyle = kinds[toneOf(run, kind)] ?? "";
      pen.lineWidth = 1;
      pen.beginPath();
      pen.moveTo(places.x(begin), places.middle(source));
      pen.lineTo(x, places.middle(to));
      pen.stroke();
    }
    if (!whole) continue;
    pen.globalAlpha = 0.8;
    pen.fillStyle = source >= 0 ? (kinds[toneOf(run, kind)] ?? "") : ink;
    pen.beginPath();
    pen.arc(x, places.middle(to), source >= 0 ? 2.5 : 1.5, 0, 2 * Math.PI);
    pen.fill();
  }
  pen.globalAlpha = 1;
}

/** The way from cause to cause. */
export function drawChain(pen: Pen, places: LanePlaces, state: State): void {
  const { chain, run } = state;
  const last = chain.at(-1);
  if (last === undefined) return;
  const lanes = new Map(run.nodes.map((x, i) => [x.id, i]));
  const at = (x: RunEvent) =>
    [places.x(x.time), places.middle(lanes.get(x.destination) ?? 0)] as const;
  const { accent, paper } = colours();
  pen.strokeStyle = accent;
  pen.lineWidth = 2.5;
  pen.lineJoin = "round";
  pen.beginPath();
  for (const x of chains.get(last) ?? []) pen.lineTo(...at(x));
  pen.stroke();
  pen.lineWidth = 1;
  for (const x of (chains.get(last) ?? []).slice(-60)) {
    pen.beginPath();
    pen.arc(...at(x), 4, 0, 2 * Math.PI);
    pen.fillStyle = accent;
    pen.fill();
    pen.strokeStyle = paper;
    pen.stroke();
  }
}
