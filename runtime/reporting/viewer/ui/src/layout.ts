// Chooses the positions of the nodes in the graph panel.

import {
  forceCenter,
  forceLink,
  forceManyBody,
  forceSimulation,
  forceX,
  forceY,
} from "d3-force";
import type { Run } from "./api";
import { isAggregator, nodesBySite, nodesWithRole } from "./roles";

export interface Point {
  x: number;
  y: number;
}

/** Returns node positions with both coordinates in [-1, 1]. */
export function layout(run: Run): Point[] {
  return normalize(placeNodes(run));
}

/** Centers and uniformly scales the points to fit [-1, 1]. */
function normalize(points: Point[]): Point[] {
  const extent = (values: number[]) => {
    const low = values.reduce(
      (a, b) => Math.min(a, b),
      Number.POSITIVE_INFINITY,
    );
    const high = values.reduce(
      (a, b) => Math.max(a, b),
      Number.NEGATIVE_INFINITY,
    );
    return { middle: (low + high) / 2, half: (high - low) / 2 };
  };
  const xExtent = extent(points.map((point) => point.x));
  const yExtent = extent(points.map((point) => point.y));
  const scale = Math.max(xExtent.half, yExtent.half) || 1;
  return points.map(({ x, y }) => ({
    x: (x - xExtent.middle) / scale,
    y: (y - yExtent.middle) / scale,
  }));
}

function onCircle(i: number, count: number, radius = 1): Point {
  const angle = (2 * Math.PI * i) / count;
  return { x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
}

/** Places the servers at the center, the training nodes on a circle, and each
 * site between the center and its clients. */
function radialTree(run: Run): Point[] {
  const points: Point[] = [];
  const siteRadius = 0.55;
  nodesWithRole(run, "server").forEach((node, i, { length }) => {
    points[node] = onCircle(i, length, length > 1 ? 0.4 : 0);
  });
  // Fallback positions. The loop below overwrites them, unless the graph is so
  // large that the server sent no edges.
  nodesWithRole(run, "site").forEach((node, i, { length }) => {
    points[node] = onCircle(i + 0.5, length, siteRadius);
  });
  const count = run.nodes.filter((node) => !isAggregator(node)).length;
  let next = 0;
  for (const [site, members] of nodesBySite(run)) {
    const middle = next + (members.length - 1) / 2;
    if (site >= 0) points[site] = onCircle(middle, count, siteRadius);
    for (const node of members) points[node] = onCircle(next++, count);
  }
  return points;
}

/** Places a run with servers as a tree; rings, complete graphs and small graphs
 * on a circle; and other graphs by force-directed layout. */
function placeNodes(run: Run): Point[] {
  const count = run.nodes.length;
  if (count === 1) return [{ x: 0, y: 0 }];
  if (run.nodes.some(isAggregator)) return radialTree(run);
  const ring = run.scenario.topology === "ring";
  const full = run.edges.length >= count * (count - 1);
  if (ring || full || count < 6 || run.edges.length === 0)
    return run.nodes.map((_, i) => onCircle(i, count));
  return forceLayout(
    run,
    run.nodes.map((_, i) => onCircle(i, count)),
  );
}

function forceLayout(run: Run, initial: Point[]): Point[] {
  const points = initial.map(({ x, y }) => ({ x: 300 * x, y: 300 * y }));
  const links = run.edges
    .filter(([from, to]) => from < to)
    .map(([source, target]) => ({ source, target }));
  // The simulation runs synchronously and blocks the page, so a large graph
  // gets fewer iterations.
  const ticks = Math.min(300, Math.max(60, Math.round(60_000 / points.length)));
  forceSimulation(points)
    .force("edges", forceLink(links).distance(40))
    .force("repulsion", forceManyBody().strength(-120))
    .force("x", forceX().strength(0.04))
    .force("y", forceY().strength(0.04))
    .force("center", forceCenter())
    .stop()
    .tick(ticks);
  return points;
}
