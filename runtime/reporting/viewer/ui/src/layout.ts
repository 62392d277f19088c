import {
  forceCenter,
  forceLink,
  forceManyBody,
  forceSimulation,
  forceX,
  forceY,
} from "d3-force";
import type { Run } from "./api";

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

/** Places workers around their servers; rings, complete graphs and small graphs
 * on a circle; and other graphs by force-directed layout. */
function placeNodes(run: Run): Point[] {
  const count = run.nodes.length;
  const onCircle = (i: number, n: number, radius = 1): Point => ({
    x: radius * Math.sin((2 * Math.PI * i) / n),
    y: -radius * Math.cos((2 * Math.PI * i) / n),
  });
  if (count === 1) return [{ x: 0, y: 0 }];
  const servers = run.nodes.filter((x) => x.role === "parameter_server").length;
  if (servers > 0 && servers < count) {
    let server = 0;
    let worker = 0;
    return run.nodes.map((x) =>
      x.role !== "parameter_server"
        ? onCircle(worker++, count - servers)
        : servers === 1
          ? { x: 0, y: 0 }
          : onCircle(server++, servers, 0.4),
    );
  }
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
