// Keeps the graph of a large run legible by collapsing adjacent nodes into
// groups, which the user can expand one at a time.

import type { Edge, Run, RunNode } from "./api";
import { layout, type Point } from "./layout";
import { isAggregator, nodesBySite } from "./roles";

/** Approximate number of groups that remain legible. */
const targetGroupCount = 36;

/** Radius of an expanded group, in layout coordinates. */
const expandedRadius = 0.16;

/** Adjacent nodes, drawn as one circle unless `open`. */
export interface Group extends Point {
  members: number[];
  open: boolean;
}

/** Positions of the nodes and their groups. */
export interface GraphLayout {
  points: Point[];
  /** Empty if nodes are not grouped. */
  groups: Group[];
  /** Maps a node index to a group index. */
  groupOf: number[];
}

/** Positions the nodes. If `grouped` is set and the run is large, it also
 * groups them, and opens the group with the index `expanded`. */
export function layoutGraph(
  run: Run,
  grouped: boolean,
  expanded: number | null,
): GraphLayout {
  if (!grouped || run.nodes.length <= targetGroupCount)
    return { points: layout(run), groups: [], groupOf: [] };
  const parts = run.nodes.some(isAggregator) ? splitSites(run) : partition(run);
  const groupOf: number[] = [];
  parts.forEach((members, i) => {
    for (const node of members) groupOf[node] = i;
  });
  // Lay out the groups as a smaller graph with one node per group.
  const groupEdges = new Map<string, Edge>();
  for (const [from, to, ...sums] of run.edges) {
    const [fromGroup, toGroup] = [
      groupOf[from] as number,
      groupOf[to] as number,
    ];
    if (fromGroup !== toGroup)
      groupEdges.set(`${fromGroup} ${toGroup}`, [fromGroup, toGroup, ...sums]);
  }
  const centers = layout({
    ...run,
    nodes: parts.map(([first = 0]) => run.nodes[first] as RunNode),
    edges: [...groupEdges.values()],
  });
  const groups = parts.map((members, i) => ({
    ...(centers[i] as Point),
    members,
    open: i === expanded || members.length === 1,
  }));
  // The members of a collapsed group all lie at its center, so that their edges
  // and messages end there. Those of an open group form a small ring.
  const points: Point[] = [];
  for (const { members, open, x, y } of groups)
    members.forEach((node, i) => {
      const angle = (2 * Math.PI * i) / members.length;
      const radius = open && members.length > 1 ? expandedRadius : 0;
      // Move an expanded group inward, away from the border and its neighbors.
      const scale = 1 - 2 * radius;
      points[node] = {
        x: scale * x + radius * Math.sin(angle),
        y: scale * y - radius * Math.cos(angle),
      };
    });
  return { points, groups, groupOf };
}

/** Splits the training nodes of each site into parts. Each server and site is a
 * part of its own. */
function splitSites(run: Run): number[][] {
  const size = Math.ceil(run.nodes.length / targetGroupCount);
  const parts = run.nodes.flatMap((node, i) =>
    isAggregator(node) ? [[i]] : [],
  );
  for (const members of nodesBySite(run).values())
    for (let i = 0; i < members.length; i += size)
      parts.push(members.slice(i, i + size));
  return parts;
}

/** Partitions the graph into connected parts of similar size by BFS. */
function partition(run: Run): number[][] {
  const count = run.nodes.length;
  const size = Math.ceil(count / targetGroupCount);
  const neighbors: number[][] = run.nodes.map(() => []);
  for (const [from, to] of run.edges) neighbors[from]?.push(to);
  const partOf = new Array<number>(count).fill(-1);
  const parts: number[][] = [];
  for (let first = 0; first < count; ++first) {
    if (partOf[first] !== -1) continue;
    const members = [first];
    partOf[first] = parts.length;
    for (let i = 0; i < members.length && members.length < size; ++i)
      for (const other of neighbors[members[i] as number] ?? [])
        if (partOf[other] === -1 && members.length < size) {
          partOf[other] = parts.length;
          members.push(other);
        }
    // The search leaves small remainders between the full parts. Merge such a
    // remainder into an adjacent part, to keep the number of groups low.
    const adjacent = neighbors[first]?.find(
      (neighbor) =>
        partOf[neighbor] !== -1 && partOf[neighbor] !== parts.length,
    );
    const target =
      adjacent === undefined ? undefined : parts[partOf[adjacent] as number];
    if (target && members.length < size / 3) {
      for (const member of members)
        partOf[member] = partOf[adjacent as number] as number;
      target.push(...members);
    } else parts.push(members);
  }
  return parts;
}

/** Returns the smallest pairwise distance, or 1 if there are too many points
 * for the quadratic search. */
export function minDistance(points: Point[]): number {
  if (points.length > 400) return 1;
  let result = 2;
  points.forEach((a, i) => {
    for (const b of points.slice(i + 1))
      result = Math.min(result, Math.hypot(a.x - b.x, a.y - b.y));
  });
  return result;
}
