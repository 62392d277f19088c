// Draws the circles of nodes and of collapsed groups for graph.ts.

import { Activity } from "./api";
import type { Point } from "./layout";
import { activities, activityColor, colormap, currentTheme } from "./theme";

type Context = CanvasRenderingContext2D;

/** Activity, awaited node (-1: none), and progress in [0, 1] (-1: unknown). */
export type NodeActivity = [Activity, number, number];

function circle(ctx: Context, { x, y }: Point, radius: number): void {
  ctx.beginPath();
  ctx.arc(x, y, radius, 0, 2 * Math.PI);
}

/** Draws a ring around a selected or hovered node. */
export function drawHighlight(
  ctx: Context,
  point: Point,
  radius: number,
  selected: boolean,
): void {
  const theme = currentTheme();
  ctx.strokeStyle = selected ? theme.accent : theme.faint;
  ctx.lineWidth = 2;
  circle(ctx, point, radius + 4);
  ctx.stroke();
}

/** Draws a node, colored by a metric (`fraction` in [0, 1]; null: no value) or,
 * if that is undefined, by activity. Returns a contrasting label color. */
export function drawNode(
  ctx: Context,
  point: Point,
  radius: number,
  [activity, , progress]: NodeActivity,
  fraction: number | null | undefined,
): string {
  const theme = currentTheme();
  const { x, y } = point;
  let textColor = theme.text;
  ctx.fillStyle = theme.background;
  circle(ctx, point, radius);
  ctx.fill();
  if (fraction !== undefined) {
    if (fraction !== null) {
      ctx.fillStyle = colormap(fraction);
      ctx.fill();
      // The colormap runs from dark to light.
      textColor = fraction > 0.55 ? "#111" : "#fff";
    }
  } else if (activity === Activity.offline) {
    ctx.fillStyle = activityColor(activity);
    ctx.fill();
    textColor = theme.faint;
  } else if (activity === Activity.computing) {
    // Show the gradient computation's progress as a pie.
    ctx.globalAlpha = 0.25;
    ctx.fillStyle = activityColor(activity);
    ctx.fill();
    ctx.globalAlpha = 1;
    if (progress >= 0) {
      const begin = -Math.PI / 2;
      ctx.beginPath();
      ctx.moveTo(x, y);
      ctx.arc(x, y, radius, begin, begin + 2 * Math.PI * Math.min(progress, 1));
      ctx.fill();
    }
  }
  ctx.strokeStyle = activityColor(activity);
  ctx.lineWidth = radius > 8 ? 2.5 : 1.5;
  circle(ctx, point, radius);
  if (fraction === undefined || radius > 8) ctx.stroke();
  if (activity === Activity.down) {
    ctx.beginPath();
    ctx.moveTo(x - radius * 0.7, y - radius * 0.7);
    ctx.lineTo(x + radius * 0.7, y + radius * 0.7);
    ctx.stroke();
  }
  return textColor;
}

/** Draws a collapsed group: a donut chart of activities, filled by the mean
 * metric and labeled with the node count. */
export function drawGroup(
  ctx: Context,
  point: Point,
  radius: number,
  members: Activity[],
  fraction: number | null | undefined,
): void {
  const theme = currentTheme();
  const { x, y } = point;
  ctx.fillStyle =
    fraction === undefined || fraction === null
      ? theme.background
      : colormap(fraction);
  circle(ctx, point, radius);
  ctx.fill();
  let begin = -Math.PI / 2;
  ctx.lineWidth = Math.max(3, radius * 0.3);
  for (const activity of activities) {
    const part =
      members.filter((other) => other === activity).length / members.length;
    if (part === 0) continue;
    ctx.strokeStyle = activityColor(activity);
    ctx.beginPath();
    ctx.arc(x, y, radius, begin, begin + 2 * Math.PI * part);
    ctx.stroke();
    begin += 2 * Math.PI * part;
  }
  if (radius < 8) return;
  ctx.font = `600 ${Math.min(11, radius)}px ${theme.font}`;
  ctx.textAlign = "center";
  ctx.textBaseline = "middle";
  ctx.fillStyle =
    fraction !== undefined && fraction !== null && fraction <= 0.55
      ? "#fff"
      : theme.text;
  if (fraction !== undefined && fraction !== null && fraction > 0.55)
    ctx.fillStyle = "#111";
  ctx.fillText(String(members.length), x, y + 0.5);
}
