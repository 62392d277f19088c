import {
  forceCenter,
  forceLink,
  forceManyBody,
  forceSimulation,
  forceX,
  forceY,
} from "d3-force";
import type { Run } from "./api";

export interface Spot {
  x: number;
  y: number;
}

/** Where nodes stand, in a square from -1 to 1. */
export function layout(run: Run): Spot[] {
  return fitted(arranged(run));
}

/** In the middle of the square, and as large as it allows. */
function fitted(spots: Spot[]): Spot[] {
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
  const across = extent(spots.map((spot) => spot.x));
  const down = extent(spots.map((spot) => spot.y));
  const scale = Math.max(across.half, down.half) || 1;
  return spots.map(({ x, y }) => ({
    x: (x - across.middle) / scale,
    y: (y - down.middle) / scale,
  }));
}

/** A ring is a ring, servers stand in the middle, and everybody else is where
 * the edges pull. */
function arranged(run: Run): Spot[] {
  const count = run.nodes.length;
  const on_circle = (i: number, n: number, radius = 1): Spot => ({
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
        ? on_circle(worker++, count - servers)
        : servers === 1
          ? { x: 0, y: 0 }
          : on_circle(server++, servers, 0.4),
    );
  }
  const ring = run.scenario.topology === "ring";
  const full = run.edges.length >= count * (count - 1);
  if (ring || full || count < 6 || run.edges.length === 0)
    return run.nodes.map((_, i) => on_circle(i, count));
  return pulled(
    run,
    run.nodes.map((_, i) => on_circle(i, count)),
  );
}

function pulled(run: Run, begin: Spot[]): Spot[] {
  const spots = begin.map(({ x, y }) => ({ x: 300 * x, y: 300 * y }));
  const links = run.edges
    .filter(([from, to]) => from < to)
    .map(([source, target]) => ({ source, target }));
  const ticks = Math.min(300, Math.max(60, Math.round(60_000 / spots.length)));
  forceSimulation(spots)
    .force("edges", forceLink(links).distance(40))
    .force("apart", forceManyBody().strength(-120))
    .force("x", forceX().strength(0.04))
    .force("y", forceY().strength(0.04))
    .force("middle", forceCenter())
    .stop()
    .tick(ticks);
  return spots;
}
