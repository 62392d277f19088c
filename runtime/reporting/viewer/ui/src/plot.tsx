// Draws the axes and lines of one chart. plot_pointer.tsx handles the mouse.

import type { ComponentChildren, Ref } from "preact";
import type { Line, Series } from "./chart_data";
import { currentTheme } from "./theme";
import { characterWidth, timeTicks } from "./ticks";
import { valueScale, type ValueScale } from "./value_scale";

/** The size of a plot and its area inside the axes, in CSS pixels. */
export interface PlotFrame {
  width: number;
  height: number;
  left: number;
  right: number;
  top: number;
  bottom: number;
  /** The time at `right`, in nanoseconds. */
  end: number;
  scale: ValueScale;
}

/** Minimum distance between y ticks, in CSS pixels. */
const tickSpacing = 22;
/** A line with fewer points than this also marks each point with a dot. */
const maxPoints = 25;

/** Returns all finite values of a series. */
export function valuesOf({ lines, band }: Series): number[] {
  return [
    ...lines.map((line) => line.values),
    band?.low ?? [],
    band?.high ?? [],
  ]
    .flat()
    .filter((value): value is number => value !== null);
}

/** Fits the axes to the values and the left margin to their labels. */
export function plotFrame(
  { width, height }: { width: number; height: number },
  values: number[],
  log: boolean,
  end: number,
  hasLegend: boolean,
): PlotFrame {
  const [top, bottom] = [hasLegend ? 28 : 16, height - 22];
  const intervals = Math.min(8, (bottom - top) / tickSpacing);
  const scale = valueScale(values.length > 0 ? values : [0], log, intervals);
  const longest = Math.max(5, ...scale.ticks.map((tick) => tick.label.length));
  const left = longest * characterWidth + 14;
  return { width, height, left, right: width - 24, top, bottom, end, scale };
}

export function xOf({ left, right, end }: PlotFrame, time: number): number {
  return left + (Math.min(Math.max(time, 0), end) / end) * (right - left);
}

export function yOf({ top, bottom, scale }: PlotFrame, value: number): number {
  return bottom - scale.position(value) * (bottom - top);
}

/** Draws a series, or other `children`, as SVG. It uses no style sheet, so that
 * it can be exported. */
export function Plot({
  frame,
  series = { lines: [], band: null, nonFinite: [] },
  branches = [],
  title,
  svg = null,
  children,
}: {
  frame: PlotFrame;
  series?: Series;
  /** The times at which forks left their parents. */
  branches?: number[];
  title: string;
  svg?: Ref<SVGSVGElement>;
  children?: ComponentChildren;
}) {
  const { width, height, left, right, top, bottom, end, scale } = frame;
  const theme = currentTheme();
  const x = (time: number) => xOf(frame, time);
  const y = (value: number) => yOf(frame, value);
  const points = (times: number[], values: Line["values"]) =>
    values.flatMap((value, i) =>
      value === null
        ? []
        : `${x(times[i] ?? 0).toFixed(1)} ${y(value).toFixed(1)}`,
    );
  const line = ({ label, color, emphasis, times, values }: Line) => {
    const all = points(times, values);
    return (
      <g stroke={color} opacity={emphasis === "faint" ? 0.3 : 1}>
        <title>{label}</title>
        <path
          class="line"
          d={all.length > 0 ? `M${all.join("L")}` : ""}
          stroke-width={emphasis === "strong" ? 1.6 : 1.2}
        />
        {all.length < maxPoints && (
          <path d={all.map((at) => `M${at}h0`).join("")} stroke-width={5} />
        )}
      </g>
    );
  };
  const { band } = series;
  // Branch points that are too close for separate labels share the first one's.
  const labeled = (time: number, i: number) =>
    !branches.slice(0, i).some((other) => Math.abs(x(other) - x(time)) < 30);
  return (
    <svg
      ref={svg}
      width={width}
      height={height}
      role="img"
      font-family={theme.font}
      font-size={11}
      fill={theme.muted}
    >
      <title>{title}</title>
      <rect width={width} height={height} fill={theme.background} />
      <g class="y-axis" text-anchor="end">
        {scale.ticks.map(({ value, label }) => [
          <path d={`M${left} ${y(value)}H${right}`} stroke={theme.line} />,
          <text x={left - 8} y={y(value) + 4}>
            {label}
          </text>,
        ])}
      </g>
      <g class="x-axis" text-anchor="middle">
        {timeTicks(0, end, right - left).map(({ value, label }) => [
          <path d={`M${x(value)} ${bottom}v4`} stroke={theme.faint} />,
          <text
            x={Math.min(x(value), width - (label.length * characterWidth) / 2)}
            y={bottom + 17}
          >
            {label}
          </text>,
        ])}
      </g>
      {children}
      {band && points(band.times, band.high).length > 0 && (
        <path
          d={`M${[...points(band.times, band.high), ...points(band.times, band.low).reverse()].join("L")}Z`}
          fill={band.color}
          opacity={0.2}
        />
      )}
      <g fill="none" stroke-linejoin="round" stroke-linecap="round">
        {series.lines.map(line)}
        {series.nonFinite.map(({ time, color }) => (
          <path
            class="non-finite"
            d={`M${x(time)} ${top - 13}l5 9h-10z`}
            fill={color}
          />
        ))}
      </g>
      {branches.map((time, i) => (
        <g class="branch">
          <path
            d={`M${x(time)} ${top - 3}V${bottom}`}
            stroke={theme.text}
            stroke-dasharray="4 3"
          />
          {labeled(time, i) && (
            <text
              x={x(time)}
              y={top - 6}
              text-anchor="middle"
              fill={theme.text}
            >
              fork
            </text>
          )}
        </g>
      ))}
    </svg>
  );
}
