// Chooses round tick values for the axes of the charts and the timeline.

import { clockText, hour, minute, second, timeUnit } from "./format";

/** An axis tick. Its label states `value` exactly. */
export interface Tick {
  value: number;
  label: string;
}

/** Upper bound on the width of one character of a tick label, in CSS pixels. */
export const characterWidth = 7;

/** Returns the smallest 1, 2 or 5 times a power of ten that is at least
 * `least`. */
export function roundStep(least: number): number {
  const exponent = Math.floor(Math.log10(least));
  return [1, 2, 5, 10]
    .map((factor) => Number(`${factor}e${exponent}`))
    .find((step) => step >= least * (1 - 1e-9)) as number;
}

/** Returns the multiples of `step` in [from, to], free of rounding noise. */
export function multiples(from: number, to: number, step: number): number[] {
  const first = Math.ceil(from / step - 1e-9);
  const length = Math.floor(to / step + 1e-9) - first + 1;
  return Array.from({ length }, (_, i) =>
    Number(((first + i) * step).toPrecision(15)),
  );
}

/** Returns the number of decimals that the multiples of `step` need. */
export function decimals(step: number): number {
  return Math.max(0, Math.ceil(-Math.log10(step) - 1e-9));
}

/** The steps above ten seconds that divide a minute, an hour or a day. */
const clockSteps = [
  ...[15, 30].map((count) => count * second),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * minute),
  ...[1, 2, 3, 6, 12, 24].map((count) => count * hour),
];

/** Like `timeTicks`, with labels such as "2 h 5 min". */
function clockTicks(from: number, to: number, width: number): Tick[] {
  const day = 24 * hour;
  const roundTime = (least: number) =>
    least <= 10 * second
      ? roundStep(Math.max(1, least))
      : (clockSteps.find((step) => step >= least) ??
        day * roundStep(least / day));
  const pixel = (to - from) / Math.max(width, 56);
  // Widen the step until the labels fit between the ticks.
  for (
    let step = roundTime(pixel * Math.max(56, width / 14));
    ;
    step = roundTime(step * 1.1)
  ) {
    const ticks = multiples(Math.max(from, 0), to, step).map((value) => ({
      value,
      label: clockText(value, decimals(step / second)) || "0",
    }));
    if (
      ticks.every(
        ({ label }) => (label.length * characterWidth + 8) * pixel <= step,
      )
    )
      return ticks;
  }
}

/** Returns the ticks of a time axis from `from` to `to` nanoseconds that is
 * `width` CSS pixels long. Up to two minutes, all labels have the same unit and
 * precision. */
export function timeTicks(from: number, to: number, width: number): Tick[] {
  if (to > 2 * minute) return clockTicks(from, to, width);
  const [unit, scale] = timeUnit(to);
  const stepFor = (spacing: number) =>
    roundStep(Math.max(1, ((to - from) * spacing) / Math.max(width, spacing)));
  const label = (time: number, step: number) =>
    time === 0
      ? "0"
      : `${(time / scale).toFixed(decimals(step / scale))} ${unit}`;
  const longest = label(to, stepFor(56)).length * characterWidth;
  const step = stepFor(Math.max(56, longest + 16, width / 14));
  return multiples(Math.max(from, 0), to, step).map((value) => ({
    value,
    label: label(value, step),
  }));
}
