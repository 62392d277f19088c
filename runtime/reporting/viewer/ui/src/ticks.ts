// Chooses round tick values for the axes of the charts and the timeline.

import { timeUnit } from "./format";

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

/** Returns the ticks of a time axis from `from` to `to` nanoseconds that is
 * `width` CSS pixels long. All labels have the same unit and precision. */
export function timeTicks(from: number, to: number, width: number): Tick[] {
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
