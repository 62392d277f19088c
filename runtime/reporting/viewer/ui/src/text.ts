import type { Run, RunEvent } from "./api";

const units: [string, number][] = [
  ["s", 1e9],
  ["ms", 1e6],
  ["µs", 1e3],
  ["ns", 1],
];

/** "12.5 ms"; `grain` is the smallest difference that shall be seen. */
export function timeText(ns: number, grain = 0): string {
  const size = Math.abs(ns);
  const [unit, scale] = units.find(([, x]) => size >= x) ?? ["ns", 1];
  const digits =
    grain > 0
      ? Math.min(6, Math.max(0, Math.ceil(Math.log10(scale / grain))))
      : -1;
  const value = ns / scale;
  const text =
    digits < 0 ? String(Number(value.toPrecision(4))) : value.toFixed(digits);
  return ns === 0 ? "0" : `${text} ${unit}`;
}

export function numberText(x: number | null | undefined): string {
  if (x === null || x === undefined) return "–";
  if (Number.isInteger(x) && Math.abs(x) < 1e6) return String(x);
  const size = Math.abs(x);
  if (size >= 1e6 || (size < 1e-3 && size > 0)) return x.toExponential(2);
  return String(Number(x.toPrecision(4)));
}

export function bytesText(x: number): string {
  for (const [unit, scale] of [
    ["GB", 1e9],
    ["MB", 1e6],
    ["kB", 1e3],
  ] as const)
    if (x >= scale) return `${(x / scale).toPrecision(3)} ${unit}`;
  return `${x} B`;
}

/** "gradient ready" for the recording's "gradient_ready". */
export function words(name: string): string {
  return name.replaceAll("_", " ");
}

/** What happened, as a sentence without its subject. */
export function eventText(x: RunEvent): string {
  if (x.kind === "gradient_ready") return "finished a gradient";
  if (x.kind === "start") return "started";
  if (x.kind === "stop") return "stopped";
  if (x.kind === "crash" || x.kind === "down") return "went down";
  if (x.kind === "timer") return "was woken by its timer";
  const what = x.kind.endsWith("s") ? words(x.kind) : `a ${words(x.kind)}`;
  const travels = x.source >= 0 && x.source !== x.destination;
  return `took ${what}${travels ? ` from node ${x.source}` : ""}`;
}

export function summary(run: Run): string {
  const { protocol, model, data } = run.scenario;
  const roles = new Map<string, number>();
  for (const node of run.nodes)
    roles.set(node.role, (roles.get(node.role) ?? 0) + 1);
  const who = [...roles]
    .map(([role, n]) => `${n} ${words(role)}${n === 1 ? "" : "s"}`)
    .join(", ");
  const what = [
    protocol && `by ${words(protocol)}`,
    model && `${words(model)}${data ? ` on ${words(data)}` : ""}`,
  ];
  return [who, ...what, `${run.clock} clock`, timeText(run.end)]
    .filter(Boolean)
    .join(" · ");
}

/** What a recording is called among others: its scenario, or where that is the
 * same, the folder it lies in. */
export function nameOf(
  recordings: { name: string; file: string }[],
  i: number,
): string {
  const it = recordings[i];
  if (!it) return "";
  const alone = recordings.filter((x) => x.name === it.name).length === 1;
  return alone ? it.name : (it.file.split("/").at(-2) ?? it.file);
}
