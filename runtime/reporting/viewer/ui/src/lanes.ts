// Canvas drawing for timeline.ts. A lane is the row that shows one node's
// activity over time.

import {
  Activity,
  type Lanes,
  type Run,
  type RunEvent,
  type Traffic,
} from "./api";
import { activityColor, currentTheme, messageColorIndex } from "./theme";
import type { State } from "./store";
import { nodeName } from "./format";
import { slowdownOf } from "./roles";
import { characterWidth, timeTicks } from "./ticks";
import { chains } from "./cursor";

/** Width of the lane labels, in CSS pixels. */
export const gutterWidth = 124;
export const rulerHeight = 28;
/** The y coordinate at which the ruler's labels end, and its grid lines and
 * markers begin. */
export const labelBottom = 18;
/** If more messages are in view, the timeline draws no lines for them. */
const maxArrows = 400;
/** Lanes below this height have no room for a label above a wait. */
const minLabeledHeight = 26;

/** Maps times and nodes to CSS pixels on the timeline. */
export interface LaneGeometry {
  width: number;
  height: number;
  laneHeight: number;
  /** The nodes whose lanes are in view. */
  visible: number[];
  x(time: number): number;
  /** NaN for a node without a lane, so that a canvas draws nothing there. */
  y(node: number): number;
}

type Context = CanvasRenderingContext2D;

/** Draws the time axis and grid lines. */
export function drawRuler(
  ctx: Context,
  geometry: LaneGeometry,
  state: State,
): void {
  const theme = currentTheme();
  const { run, window } = state;
  const [from, to] = window;
  ctx.font = `11px ${theme.font}`;
  ctx.textBaseline = "middle";
  ctx.textAlign = "center";
  const ticks = timeTicks(from, to, geometry.width - gutterWidth);
  for (const { value: time, label } of ticks) {
    if (time > run.end) continue;
    const x = geometry.x(time);
    ctx.strokeStyle = theme.line;
    ctx.lineWidth = 1;
    ctx.beginPath();
    ctx.moveTo(x, labelBottom + 2);
    ctx.lineTo(x, geometry.height);
    ctx.stroke();
    const half = (label.length * characterWidth) / 2;
    if (x - half < gutterWidth || x + half > geometry.width) continue;
    ctx.fillStyle = theme.muted;
    ctx.fillText(label, x, labelBottom / 2 + 1);
  }
}

/** Draws the lane labels. */
export function drawNames(
  ctx: Context,
  geometry: LaneGeometry,
  state: State,
): void {
  const theme = currentTheme();
  const { node, run } = state;
  ctx.textAlign = "right";
  ctx.textBaseline = "middle";
  for (const i of geometry.visible) {
    ctx.font = `${i === node ? 600 : 400} 12px ${theme.font}`;
    ctx.fillStyle = i === node ? theme.accent : theme.muted;
    const name = nodeName(run, i) + (slowdownOf(state, i) ? " (slow)" : "");
    ctx.fillText(name, gutterWidth - 10, geometry.y(i), gutterWidth - 12);
  }
}

/** Names the cause above each part of a wait that has room for it. */
export function drawWaitLabels(
  ctx: Context,
  geometry: LaneGeometry,
  { lanes }: Lanes,
  run: Run,
): void {
  if (geometry.laneHeight < minLabeledHeight) return;
  const theme = currentTheme();
  ctx.font = `10px ${theme.font}`;
  ctx.fillStyle = theme.muted;
  ctx.textAlign = "center";
  ctx.textBaseline = "bottom";
  for (const { node, spans } of lanes)
    for (const [begin, end, activity, waitedFor] of spans ?? []) {
      if (waitedFor < 0) continue;
      const text =
        activity === Activity.waiting
          ? `waits for ${nodeName(run, waitedFor)}`
          : Activity[activity];
      const left = Math.max(geometry.x(begin), gutterWidth);
      const right = Math.min(geometry.x(end), geometry.width);
      if (ctx.measureText(text).width + 8 < right - left)
        ctx.fillText(text, (left + right) / 2, geometry.y(node) - 4);
    }
}

/** Draws each node's activity spans, or their binned summary. */
export function drawBars(
  ctx: Context,
  geometry: LaneGeometry,
  all: Lanes,
): void {
  const height = Math.max(6, geometry.laneHeight - 6);
  const { from, to, lanes } = all;
  for (const { node, spans, shades, causes } of lanes) {
    const top = geometry.y(node) - height / 2;
    for (const [begin, end, activity] of spans ?? []) {
      const x = geometry.x(begin);
      ctx.fillStyle = activityColor(activity);
      const thin =
        activity !== Activity.computing &&
        activity !== Activity.down &&
        activity !== Activity.offline;
      // A 1 px gap separates consecutive computations.
      const width = Math.max(
        geometry.x(end) - x - (activity === Activity.computing ? 1 : 0),
        0.75,
      );
      ctx.fillRect(
        x,
        thin ? top + height * 0.35 : top,
        width,
        thin ? height * 0.3 : height,
      );
    }
    // A lane with too many spans has one letter per column instead (see
    // `Lane.shades`). Fill each column from the bottom by its share of
    // computing.
    if (!shades) continue;
    const step = (to - from) / shades.length;
    for (let i = 0; i < shades.length; ++i) {
      const letter = shades[i] as string;
      const x = geometry.x(from + i * step);
      const width = geometry.x(from + (i + 1) * step) - x + 0.5;
      if (letter === " ") continue;
      if (letter === "-") {
        ctx.fillStyle = activityColor(Activity.idle);
        ctx.fillRect(x, top + height * 0.35, width, height * 0.3);
        continue;
      }
      const absence = { "!": Activity.down, _: Activity.offline }[letter];
      ctx.fillStyle = activityColor(absence ?? Number(causes?.[i]));
      ctx.fillRect(x, top, width, height);
      if (absence) continue;
      const fraction = (letter.charCodeAt(0) - 65) / 25;
      ctx.fillStyle = activityColor(Activity.computing);
      ctx.fillRect(x, top + height * (1 - fraction), width, height * fraction);
    }
  }
}

/** Draws messages as lines and events as dots, unless there are too many. */
export function drawTraffic(
  ctx: Context,
  geometry: LaneGeometry,
  traffic: Traffic,
  state: State,
): void {
  const { whole: complete, messages, events } = traffic;
  const { arrows, node, run, population } = state;
  const { kinds, text: textColor } = currentTheme();
  const showArrows = arrows && messages <= maxArrows;
  for (const [, kind, source, to, begin, time] of events) {
    // The turns of a population already show their messages.
    if (population && node !== source && node !== to) continue;
    const x = geometry.x(time);
    if (showArrows && source >= 0) {
      ctx.globalAlpha =
        node === null || node === source || node === to ? 0.55 : 0.12;
      ctx.strokeStyle = kinds[messageColorIndex(run, kind)] ?? "";
      ctx.lineWidth = 1;
      ctx.beginPath();
      ctx.moveTo(geometry.x(begin), geometry.y(source));
      ctx.lineTo(x, geometry.y(to));
      ctx.stroke();
    }
    // Draw no dots if the server has sent only a sample of the events.
    if (!complete) continue;
    ctx.globalAlpha = 0.8;
    ctx.fillStyle =
      source >= 0 ? (kinds[messageColorIndex(run, kind)] ?? "") : textColor;
    ctx.beginPath();
    ctx.arc(x, geometry.y(to), source >= 0 ? 2.5 : 1.5, 0, 2 * Math.PI);
    ctx.fill();
  }
  ctx.globalAlpha = 1;
}

/** Draws the chain of events that led to the one whose causes are shown. */
export function drawChain(
  ctx: Context,
  geometry: LaneGeometry,
  state: State,
): void {
  const { chain, run } = state;
  const last = chain.at(-1);
  if (last === undefined) return;
  const lanes = new Map(run.nodes.map((node, i) => [node.id, i]));
  const at = (event: RunEvent) =>
    [
      geometry.x(event.time),
      geometry.y(lanes.get(event.destination) ?? 0),
    ] as const;
  const { accent, background } = currentTheme();
  ctx.strokeStyle = accent;
  ctx.lineWidth = 2.5;
  ctx.lineJoin = "round";
  ctx.beginPath();
  for (const event of chains.get(last) ?? []) ctx.lineTo(...at(event));
  ctx.stroke();
  ctx.lineWidth = 1;
  for (const event of (chains.get(last) ?? []).slice(-60)) {
    ctx.beginPath();
    ctx.arc(...at(event), 4, 0, 2 * Math.PI);
    ctx.fillStyle = accent;
    ctx.fill();
    ctx.strokeStyle = background;
    ctx.stroke();
  }
}
