import type { Curves, Run } from "./api";
import { formatNumber, formatTime, humanize } from "./format";
import { ticks } from "./ticks";

/** Returns the series labels for exported files. */
function names(run: Run, data: Curves): string[] {
  return data.curves.map((x) =>
    x.node === null ? "all" : `node ${run.nodes[x.node]?.id}`,
  );
}

/** Returns CSV with the time in seconds and one column per curve. */
export function toCsv(run: Run, data: Curves): string {
  const rows = data.times.map((time, i) =>
    [time / 1e9, ...data.curves.map((x) => x.values[i] ?? "")].join(","),
  );
  return [["seconds", ...names(run, data)].join(","), ...rows, ""].join("\n");
}

// The Okabe-Ito colorblind-safe palette.
const palette = [
  "#0072b2",
  "#d55e00",
  "#009e73",
  "#cc79a7",
  "#e69f00",
  "#56b4e9",
  "#000000",
];
const size = { width: 720, height: 360 };
const margin = { left: 64, right: 16, top: 16, bottom: 44 };

/** Renders the curves as a standalone SVG document. */
export function toSvg(
  run: Run,
  data: Curves,
  metric: string,
  log: boolean,
): string {
  const scale = (x: number) => (log ? Math.log10(x) : x);
  const plotted = data.curves
    .flatMap((x) => x.values)
    .filter((x): x is number => x !== null && (!log || x > 0))
    .map(scale);
  const low = plotted.reduce(
    (a, b) => Math.min(a, b),
    Number.POSITIVE_INFINITY,
  );
  const high = plotted.reduce(
    (a, b) => Math.max(a, b),
    Number.NEGATIVE_INFINITY,
  );
  const span = high - low || 1;
  const end = Math.max(run.end, 1);
  const plotWidth = size.width - margin.left - margin.right;
  const plotHeight = size.height - margin.top - margin.bottom;
  const x = (time: number) =>
    (margin.left + (time / end) * plotWidth).toFixed(1);
  const y = (value: number) =>
    (margin.top + (1 - (value - low) / span) * plotHeight).toFixed(1);
  const bottom = size.height - margin.bottom;
  const parts: string[] = [];
  const yTicks = ticks(low, high, 5);
  for (const at of yTicks.at)
    parts.push(
      `<path d="M${margin.left} ${y(at)}h${plotWidth}" stroke="#ddd"/>`,
      `<text x="${margin.left - 8}" y="${y(at)}" text-anchor="end" dominant-baseline="middle">${formatNumber(log ? Number((10 ** at).toPrecision(3)) : Number(at.toPrecision(6)))}</text>`,
    );
  const xTicks = ticks(0, end, 6);
  for (const at of xTicks.at)
    parts.push(
      `<text x="${x(at)}" y="${bottom + 18}" text-anchor="middle">${formatTime(at, xTicks.resolution)}</text>`,
    );
  data.curves.forEach(({ values }, i) => {
    const points = data.times
      .map((time, k) => [time, values[k]] as const)
      .filter(([, value]) => value != null && (!log || value > 0))
      .map(([time, value]) => `${x(time)} ${y(scale(value as number))}`);
    if (points.length > 0)
      parts.push(
        `<path d="M${points.join("L")}" fill="none" stroke="${palette[i % palette.length]}" stroke-width="1.5"><title>${names(run, data)[i]}</title></path>`,
      );
  });
  const text = (s: string) =>
    s.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  parts.push(
    `<path d="M${margin.left} ${bottom}h${plotWidth}" stroke="#333"/>`,
    `<text x="${size.width / 2}" y="${size.height - 6}" text-anchor="middle">${text(humanize(metric))}, ${text(run.name)}</text>`,
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size.width} ${size.height}" font-family="sans-serif" font-size="12">\n<rect width="100%" height="100%" fill="#fff"/>\n${parts.join("\n")}\n</svg>\n`;
}

/** Returns the exponential moving average with decay 0.9. */
export function smoothed(values: (number | null)[]): (number | null)[] {
  let mean: number | null = null;
  return values.map((x) => {
    if (x === null) return null;
    mean = mean === null ? x : 0.9 * mean + 0.1 * x;
    return mean;
  });
}

/** Downloads `text` as a file. */
export function download(text: string, type: string, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}
