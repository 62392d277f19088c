// Draws the timeline's lanes in the population view, where a client's lane shows
// its turn in the current round, and when it is offline.

import { Activity, Outcome, type Lane, type Lanes, type Turn } from "./api";
import { failureNames } from "./cohort";
import { formatTime } from "./format";
import type { LaneGeometry } from "./lanes";
import { activityColor, clientColor, currentTheme } from "./theme";

/** Returns the phases of a turn, each with its begin and end.
 * @param end the end of the recording */
function phasesOf(turn: Turn, end: number) {
  const until = (time: number | null) => Math.min(time ?? end, end);
  return [
    ["downloading", turn.sent, until(turn.received)],
    ["training", until(turn.received), until(turn.trained)],
    ["uploading", until(turn.trained), until(turn.end)],
  ] as const;
}

/** Keeps only the absences in the lanes of the clients that have a turn. */
export function withoutWork(all: Lanes, turns: Turn[]): Lanes {
  const clients = new Set(turns.map((turn) => turn.node));
  const absences = ({ node, spans = [], shades = "" }: Lane): Lane => ({
    node,
    spans: spans.filter(
      ([, , x]) => x === Activity.offline || x === Activity.down,
    ),
    shades: shades.replace(/[^_!]/g, " "),
  });
  const lanes = all.lanes.map((x) => (clients.has(x.node) ? absences(x) : x));
  return { ...all, lanes };
}

/** Draws each turn's phases, and marks where its work was lost. */
export function drawTurns(
  ctx: CanvasRenderingContext2D,
  geometry: LaneGeometry,
  turns: Turn[],
  end: number,
): void {
  const theme = currentTheme();
  const height = Math.max(6, geometry.laneHeight - 4);
  ctx.font = `11px ${theme.font}`;
  ctx.textAlign = "left";
  ctx.textBaseline = "middle";
  for (const turn of turns) {
    if (!geometry.visible.includes(turn.node)) continue;
    const y = geometry.y(turn.node);
    let right = 0;
    for (const [phase, from, to] of phasesOf(turn, end)) {
      if (to <= from) continue;
      const width = Math.max(geometry.x(to) - geometry.x(from), 1);
      ctx.fillStyle = clientColor(phase);
      ctx.fillRect(geometry.x(from), y - height / 2, width, height);
      right = geometry.x(to);
    }
    const failure = failureNames[turn.outcome];
    if (!failure || turn.decided === null) continue;
    const x = geometry.x(turn.decided);
    ctx.fillStyle = failureColor(turn.outcome);
    ctx.fillRect(x - 1.5, y - height / 2 - 1, 3, height + 2);
    ctx.fillStyle = theme.text;
    ctx.fillText(failure, Math.max(x, right) + 6, y + 0.5);
  }
}

export function failureColor(outcome: Outcome): string {
  return activityColor(
    outcome === Outcome.late ? Activity.waiting : Activity.down,
  );
}

/** Describes the phase of a turn at `time`; "" if that lies outside the turn. */
export function describeTurn(turn: Turn, time: number, end: number): string {
  const phase = phasesOf(turn, end).find(([, a, b]) => time >= a && time < b);
  if (!phase) return "";
  const [name, from, to] = phase;
  return `${name} for round ${turn.round}, ${formatTime(to - from)}`;
}
