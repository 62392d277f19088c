// Saves a chart as a CSV or SVG file.

import type { Curves, Run } from "./api";
import { nodeName } from "./format";

/** Returns CSV with the time in seconds and one column per curve. */
export function toCsv(run: Run, data: Curves): string {
  const names = data.curves.map((curve) => nodeName(run, curve.node));
  const rows = data.times.map((time, i) =>
    [time / 1e9, ...data.curves.map((curve) => curve.values[i] ?? "")].join(
      ",",
    ),
  );
  return [["seconds", ...names].join(","), ...rows, ""].join("\n");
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
