// Saves a chart as a CSV or SVG file.

import type { Curves, Run } from "./api";
import { isJoined } from "./chart_data";
import { nodeName } from "./format";

/** Quotes a CSV field if needed, and keeps a spreadsheet from taking it for a
 * formula. */
function textField(text: string): string {
  const safe = text.replace(/^[=+\-@\t\r]/, "'$&");
  return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

/** Returns CSV with the time in seconds and one column per curve. The `name` of
 * a run, if any, precedes the names of its columns. */
export function toCsv(
  runs: { name: string; run: Run; data: Curves }[],
): string {
  const columns = runs.flatMap(({ name, run, data }) => {
    const rows = new Map(data.times.map((time, i) => [time, i]));
    return data.curves.map(({ node, values }) => ({
      title:
        (name && `${name}: `) +
        (isJoined(data) ? data.spread.of : nodeName(run, node)),
      at: (time: number) => values[rows.get(time) ?? -1] ?? "",
    }));
  });
  const times = [...new Set(runs.flatMap(({ data }) => data.times))];
  const lines = [
    ["seconds", ...columns.map(({ title }) => textField(title))],
    ...times
      .sort((a, b) => a - b)
      .map((time) => [time / 1e9, ...columns.map(({ at }) => at(time))]),
  ];
  return lines.map((fields) => `${fields.join(",")}\n`).join("");
}

/** Returns a plot as a standalone SVG document, with its title and the names of
 * its lines below it. */
export function toSvg(plot: SVGSVGElement): string {
  const copy = plot.cloneNode(true) as SVGSVGElement;
  const lineHeight = 16;
  let y = plot.height.baseVal.value;
  for (const title of plot.querySelectorAll("title")) {
    const text = document.createElementNS(copy.namespaceURI, "text");
    text.textContent = title.textContent;
    text.setAttribute("x", "16");
    text.setAttribute("y", String((y += lineHeight)));
    const color = title.parentElement?.getAttribute("stroke");
    if (color) text.setAttribute("fill", color);
    copy.append(text);
  }
  for (const element of [copy, copy.querySelector("rect")])
    element?.setAttribute("height", String(y + lineHeight));
  return new XMLSerializer().serializeToString(copy);
}

/** Downloads `text` as a file. */
export function download(text: string, type: string, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}
