// Formats times, numbers, nodes and events as text for the whole page.

import { Activity, type Recording, type Run, type RunEvent } from "./api";

const units: [string, number][] = [
  ["s", 1e9],
  ["ms", 1e6],
  ["µs", 1e3],
  ["ns", 1],
];

/** Returns the name and size of the largest unit that does not exceed `ns`. */
export function timeUnit(ns: number): [string, number] {
  return units.find(([, size]) => Math.abs(ns) >= size) ?? ["ns", 1];
}

export const [second, minute, hour] = [1e9, 60e9, 3600e9];

/** Formats a time as "2 h 5 min 30.5 s", without the parts that are zero.
 * @param digits the decimals of the seconds */
export function clockText(ns: number, digits: number): string {
  const step = second / 10 ** digits;
  const rounded = Math.round(ns / step) * step;
  const seconds = (rounded % minute) / second;
  return [
    rounded >= hour && `${Math.floor(rounded / hour)} h`,
    rounded % hour >= minute && `${Math.floor((rounded % hour) / minute)} min`,
    seconds > 0 && `${seconds.toFixed(digits)} s`,
  ]
    .filter(Boolean)
    .join(" ");
}

/** Formats a time as "12.5 ms" or "3 h 20 min", with enough digits to show
 * `resolution` ns. */
export function formatTime(ns: number, resolution = 0): string {
  const [unit, scale] = timeUnit(ns);
  const digits =
    resolution > 0
      ? Math.min(6, Math.max(0, Math.ceil(Math.log10(scale / resolution))))
      : -1;
  if (ns >= hour && digits < 0)
    return clockText(Math.round(ns / minute) * minute, 0);
  if (ns >= minute) return clockText(ns, Math.max(digits, 0));
  const value = ns / scale;
  const text =
    digits < 0 ? String(Number(value.toPrecision(4))) : value.toFixed(digits);
  return ns === 0 ? "0" : `${text} ${unit}`;
}

/** Formats a count as "100,000". */
export function formatCount(count: number): string {
  return count.toLocaleString("en-US");
}

/** Returns the directory of a recording's file. */
export function folderOf(file: string): string {
  return file.replace(/\/?[^/]*$/, "") || ".";
}

export function formatNumber(value: number | null | undefined): string {
  if (value === null || value === undefined) return "–";
  if (Number.isInteger(value) && Math.abs(value) < 1e6) return String(value);
  const size = Math.abs(value);
  if (size >= 1e6 || (size < 1e-3 && size > 0))
    return value.toExponential(2).replace("e+", "e");
  return String(Number(value.toPrecision(4)));
}

export function formatBytes(bytes: number): string {
  for (const [unit, scale] of [
    ["TB", 1e12],
    ["GB", 1e9],
    ["MB", 1e6],
    ["kB", 1e3],
  ] as const)
    if (bytes >= scale) return `${(bytes / scale).toPrecision(3)} ${unit}`;
  return `${bytes} B`;
}

/** Turns "gradient_ready" into "gradient ready". */
export function humanize(name: string): string {
  return name.replaceAll("_", " ");
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Returns a name such as "client 3" for an index; null is the whole run. */
export function nodeName(run: Run, node: number | null): string {
  return run.nodes[node ?? -1]?.name ?? "all";
}

/** Describes the activity of `node`, as in "waiting for client 3".
 * @param other the node whose work, message or timer is awaited; -1 if none */
export function describeActivity(
  run: Run,
  node: number,
  activity: Activity,
  other: number,
): string {
  const name = nodeName(run, other);
  if (other < 0) return Activity[activity];
  if (activity === Activity.waiting) return `waiting for ${name}`;
  if (activity === Activity.timer)
    return `waiting for a timeout or timer${other === node ? "" : ` of ${name}`}`;
  const message = other === node ? "own message" : `message from ${name}`;
  return `${message} in flight (${Activity[activity]})`;
}

/** Describes an event, as in "client 3 computed a gradient". */
export function describeEvent(run: Run, event: RunEvent): string {
  const name = (id: number) =>
    run.nodes.find((node) => node.id === id)?.name ?? `node ${id}`;
  const isMessage = event.source >= 0 && event.source !== event.destination;
  const origin = isMessage ? ` from ${name(event.source)}` : "";
  return `${name(event.destination)} ${actionOf(event)}${origin}`;
}

function actionOf(event: RunEvent): string {
  if (event.kind === "gradient_ready")
    return event.norm === null ? "finished computing" : "computed a gradient";
  if (event.kind === "start") return "started";
  if (event.kind === "stop") return "stopped";
  if (event.kind === "evaluation_due") return "reported its model";
  if (event.kind === "crash" || event.kind === "down") return "went down";
  if (event.kind === "timer") return "handled a timer";
  if (event.kind === "edge_full") return "waited for a full edge";
  if (event.kind === "transfer_progress") return "waited for a slow transfer";
  return `received “${humanize(event.kind)}”`;
}

export function describeRun(run: Run): string {
  const { protocol, model, data } = run.scenario;
  const roles = new Map<string, number>();
  for (const node of run.nodes)
    roles.set(node.role, (roles.get(node.role) ?? 0) + 1);
  const nodes = [...roles]
    .map(
      ([role, count]) =>
        `${formatCount(count)} ${role}${count === 1 ? "" : "s"}`,
    )
    .join(", ");
  const details = [protocol, model && data ? `${model} on ${data}` : model];
  return [nodes, ...details, `${run.clock} clock`, formatTime(run.end)]
    .filter(Boolean)
    .join(" · ");
}

/** Names a recording: a fork by its change, and any other run by its scenario.
 * Two forks with the same change also get their times, and what is still
 * ambiguous gets its directory. */
export function recordingName(recordings: Recording[], i: number): string {
  const change = ({ name, fork }: Recording) =>
    fork ? fork.settings.join(", ") || "unchanged fork" : name;
  const withTime = (entry: Recording) =>
    change(entry) + (entry.fork ? ` at ${formatTime(entry.fork.time)}` : "");
  const recording = recordings[i];
  if (!recording) return "";
  for (const name of [change, withTime])
    if (recordings.filter((x) => name(x) === name(recording)).length === 1)
      return name(recording);
  const directory = recording.file.split("/").at(-2) ?? recording.file;
  return recording.fork ? `${change(recording)} (${directory})` : directory;
}

/** Returns a CSS length. Preact adds no unit to the numbers in a style. */
export const px = (pixels: number) => `${pixels}px`;
