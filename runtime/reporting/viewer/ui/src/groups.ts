import type { Edge, Run } from "./api";
import { layout, type Spot } from "./layout";

/** About as many groups as one can tell apart. */
const groups_wanted = 36;

/** How far the nodes of an opened group are from its middle. */
const spread = 0.16;

/** Nodes that are drawn as one, but for one group that is open. */
export interface Group extends Spot {
  members: number[];
  open: boolean;
}

/** Where nodes are drawn: one by one, or as groups of neighbours. */
export interface Places {
  spots: Spot[];
  /** Empty if every node stands for itself. */
  groups: Group[];
  /** Of a node, its group. */
  group_of: number[];
}

export function placesOf(
  run: Run,
  grouped: boolean,
  opened: number | null,
): Places {
  if (!grouped || run.nodes.length <= groups_wanted)
    return { spots: layout(run), groups: [], group_of: [] };
  const parts = partsOf(run);
  const group_of: number[] = [];
  parts.forEach((members, i) => {
    for (const node of members) group_of[node] = i;
  });
  const between = new Map<string, Edge>();
  for (const [from, to, ...sums] of run.edges) {
    const [a, b] = [group_of[from] as number, group_of[to] as number];
    if (a !== b) between.set(`${a} ${b}`, [a, b, ...sums]);
  }
  const middles = layout({
    ...run,
    nodes: parts.map((_, id) => ({ id, role: "peer", name: "", events: 0 })),
    edges: [...between.values()],
  });
  const groups = parts.map((members, i) => ({
    ...(middles[i] as Spot),
    members,
    open: i === opened,
  }));
  const spots: Spot[] = [];
  for (const { members, open, x, y } of groups)
    members.forEach((node, i) => {
      const turn = (2 * Math.PI * i) / members.length;
      const away = open ? spread : 0;
      spots[node] = {
        x: x + away * Math.sin(turn),
        y: y - away * Math.cos(turn),
      };
    });
  return { spots, groups, group_of };
}

/** Parts of the graph that hang together, of about the same size. */
function partsOf(run: Run): number[][] {
  const count = run.nodes.length;
  const size = Math.ceil(count / groups_wanted);
  const neighbours: number[][] = run.nodes.map(() => []);
  for (const [from, to] of run.edges) neighbours[from]?.push(to);
  const part_of = new Array<number>(count).fill(-1);
  const parts: number[][] = [];
  for (let first = 0; first < count; ++first) {
    if (part_of[first] !== -1) continue;
    const members = [first];
    part_of[first] = parts.length;
    for (let i = 0; i < members.length && members.length < size; ++i)
      for (const other of neighbours[members[i] as number] ?? [])
        if (part_of[other] === -1 && members.length < size) {
          part_of[other] = parts.length;
          members.push(other);
        }
    // What is left over between others belongs to one of them.
    const beside = neighbours[first]?.find(
      (x) => part_of[x] !== -1 && part_of[x] !== parts.length,
    );
    const home =
      beside === undefined ? undefined : parts[part_of[beside] as number];
    if (home && members.length < size / 3) {
      for (const x of members) part_of[x] = part_of[beside as number] as number;
      home.push(...members);
    } else parts.push(members);
  }
  return parts;
}

/** How near the nearest two of these are; of very many nobody looks. */
export function nearest(spots: Spot[]): number {
  if (spots.length > 400) return 1;
  let result = 2;
  spots.forEach((a, i) => {
    for (const b of spots.slice(i + 1))
      result = Math.min(result, Math.hypot(a.x - b.x, a.y - b.y));
  });
  return result;
}
