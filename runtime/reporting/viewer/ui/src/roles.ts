// Groups and orders nodes by their roles, for the graph and the timeline. A
// site is a node that aggregates some federated clients for the server.

import type { Run, RunNode } from "./api";
import type { State } from "./store";

/** The timeline shows this many lanes without scrolling. */
const visibleLanes = 8;
/** At most this many stragglers move to the top of the timeline. More would
 * push all other nodes out of view. */
const maxLeadingStragglers = 3;

/** Whether a node is a server or a site. */
export function isAggregator({ role }: RunNode): boolean {
  return role === "server" || role === "site";
}

export function isFederated(run: Run): boolean {
  return run.nodes[0]?.role === "client";
}

/** Returns the indices of the nodes with a role. */
export function nodesWithRole(run: Run, role: RunNode["role"]): number[] {
  return run.nodes.flatMap((node, i) => (node.role === role ? i : []));
}

/** Returns the training nodes by the index of their site; -1: no site. */
export function nodesBySite(run: Run): Map<number, number[]> {
  const siteOf = new Map<number, number>();
  for (const [from, to] of run.edges)
    if (run.nodes[to]?.role === "site") siteOf.set(from, to);
  const result = new Map<number, number[]>();
  run.nodes.forEach((node, i) => {
    if (isAggregator(node)) return;
    const site = siteOf.get(i) ?? -1;
    if (!result.has(site)) result.set(site, []);
    result.get(site)?.push(i);
  });
  return result;
}

/** Returns the nodes in the order of their lanes: the first server, the worst
 * stragglers of a large run, the other servers and sites, and the rest. The
 * population view has lanes only for the server, the clients of the round, and
 * the selected node. */
export function laneOrder({ run, population, cohort, node }: State): number[] {
  const servers = nodesWithRole(run, "server");
  if (population) {
    // Late clients of earlier rounds come last.
    const clients = [...(cohort?.turns ?? [])]
      .sort(
        (a, b) => b.round - a.round || (b.end ?? run.end) - (a.end ?? run.end),
      )
      .map((turn) => turn.node);
    const other = node === null || clients.includes(node) ? [] : [node];
    return [...new Set([...servers, ...other, ...clients])];
  }
  const slow = run.nodes.length > visibleLanes ? run.stragglers : [];
  return [
    ...new Set([
      ...servers.slice(0, 1),
      ...slow.slice(0, maxLeadingStragglers).map(([node]) => node),
      ...servers,
      ...nodesWithRole(run, "site"),
      ...run.nodes.keys(),
    ]),
  ];
}

/** Returns a straggler's compute time relative to the median node's, under the
 * settings that apply at the current event. */
export function slowdownOf(
  { run, event }: State,
  node: number,
): number | undefined {
  const period = run.periods.filter(({ first }) => first <= event).at(-1);
  return period?.stragglers.find(([straggler]) => straggler === node)?.[1];
}
