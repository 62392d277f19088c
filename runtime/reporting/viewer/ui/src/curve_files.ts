import type { Curves, Run } from "./api";
import { numberText, timeText, words } from "./text";
import { ticks } from "./ticks";

/** What curves are called in files. */
function names(run: Run, all: Curves): string[] {
  return all.curves.map((x) =>
    x.node === null ? "all" : `node ${run.nodes[x.node]?.id}`,
  );
}

/** Seconds, then a column for each curve. */
export function csvOf(run: Run, all: Curves): string {
  const rows = all.times.map((time, i) =>
    [time / 1e9, ...all.curves.map((x) => x.values[i] ?? "")].join(","),
  );
  return [["seconds", ...names(run, all)].join(","), ...rows, ""].join("\n");
}

// After Okabe and Ito, for paper.
const inks = [
  "#0072b2",
  "#d55e00",
  "#009e73",
  "#cc79a7",
  "#e69f00",
  "#56b4e9",
  "#000000",
];
const size = { width: 720, height: 360 };
const room = { left: 64, right: 16, top: 16, bottom: 44 };

/** A picture of the curves that stands alone. */
export function svgOf(
  run: Run,
  all: Curves,
  metric: string,
  log: boolean,
): string {
  const scale = (x: number) => (log ? Math.log10(x) : x);
  const seen = all.curves
    .flatMap((x) => x.values)
    .filter((x): x is number => x !== null && (!log || x > 0))
    .map(scale);
  const low = seen.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
  const high = seen.reduce((a, b) => Math.max(a, b), Number.NEGATIVE_INFINITY);
  const span = high - low || 1;
  const end = Math.max(run.end, 1);
  const wide = size.width - room.left - room.right;
  const tall = size.height - room.top - room.bottom;
  const x = (time: number) => (room.left + (time / end) * wide).toFixed(1);
  const y = (value: number) =>
    (room.top + (1 - (value - low) / span) * tall).toFixed(1);
  const bottom = size.height - room.bottom;
  const parts: string[] = [];
  const across = ticks(low, high, 5);
  for (const at of across.at)
    parts.push(
      `<path d="M${room.left} ${y(at)}h${wide}" stroke="#ddd"/>`,
      `<text x="${room.left - 8}" y="${y(at)}" text-anchor="end" dominant-baseline="middle">${numberText(log ? Number((10 ** at).toPrecision(3)) : Number(at.toPrecision(6)))}</text>`,
    );
  const along = ticks(0, end, 6);
  for (const at of along.at)
    parts.push(
      `<text x="${x(at)}" y="${bottom + 18}" text-anchor="middle">${timeText(at, along.grain)}</text>`,
    );
  all.curves.forEach(({ values }, i) => {
    const points = all.times
      .map((time, k) => [time, values[k]] as const)
      .filter(([, value]) => value != null && (!log || value > 0))
      .map(([time, value]) => `${x(time)} ${y(scale(value as number))}`);
    if (points.length > 0)
      parts.push(
        `<path d="M${points.join("L")}" fill="none" stroke="${inks[i % inks.length]}" stroke-width="1.5"><title>${names(run, all)[i]}</title></path>`,
      );
  });
  const text = (s: string) =>
    s.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  parts.push(
    `<path d="M${room.left} ${bottom}h${wide}" stroke="#333"/>`,
    `<text x="${size.width / 2}" y="${size.height - 6}" text-anchor="middle">${text(words(metric))}, ${text(run.name)}</text>`,
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size.width} ${size.height}" font-family="sans-serif" font-size="12">\n<rect width="100%" height="100%" fill="#fff"/>\n${parts.join("\n")}\n</svg>\n`;
}

/** The mean of what came before, of which a tenth is new each time. */
export function smoothed(values: (number | null)[]): (number | null)[] {
  let mean: number | null = null;
  return values.map((x) => {
    if (x === null) return null;
    mean = mean === null ? x : 0.9 * mean + 0.1 * x;
    return mean;
  });
}

/** Has the browser save a text as a file. */
export function save(text: string, type: string, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}
