// Chooses the y axis of a chart: linear, logarithmic, or symmetric logarithmic
// if there are zeros or negative values.

import { decimals, multiples, roundStep, type Tick } from "./ticks";

/** A y axis. */
export interface ValueScale {
  /** Maps a value to [0, 1], from bottom to top. */
  position(value: number): number;
  /** At least two, ascending. */
  ticks: Tick[];
}

/** Returns the minimum and maximum, ignoring nulls. */
export function range(values: (number | null)[]): [number, number] {
  let low = Number.POSITIVE_INFINITY;
  let high = Number.NEGATIVE_INFINITY;
  for (const value of values) {
    if (value === null) continue;
    low = Math.min(low, value);
    high = Math.max(high, value);
  }
  return [low, high];
}

const magnitudes = (values: number[]) =>
  values.filter((value) => value !== 0).map(Math.abs);

/** Whether a linear axis would hide the values: a quarter of them would lie
 * within 1% of zero, or they span more than six orders of magnitude. */
export function needsLog(values: number[]): boolean {
  const sorted = Float64Array.from(magnitudes(values)).sort();
  const [least = 1, quartile = 1, most = 1] = [0, sorted.length >> 2, -1].map(
    (i) => sorted.at(i),
  );
  return most > 100 * quartile || most > 1e6 * least;
}

/** Returns an axis that covers `values` in at most about `intervals` steps.
 * @param values finite; at least one */
export function valueScale(
  values: number[],
  log: boolean,
  intervals: number,
): ValueScale {
  const count = Math.max(2, Math.floor(intervals));
  const [low, high] = range(values);
  if (!log || (low === 0 && high === 0)) return linearScale(values, count);
  if (low <= 0) return symmetricLogScale(values, count);
  if (high >= 10 * low) return logScale(low, high, count);
  // Less than a decade has too few logarithmic ticks, so place linear ticks on
  // the logarithmic axis.
  const ticks = linearScale(values, count).ticks.filter(
    (tick) => tick.value > 0,
  );
  return ticks.length < 2
    ? logScale(low, high, count)
    : between(ticks, Math.log10, low);
}

/** Returns the axis from the first tick, or `low`, to the last tick. */
function between(
  ticks: Tick[],
  transform: (value: number) => number,
  low = Number.POSITIVE_INFINITY,
): ValueScale {
  const [first, last] = range(ticks.map((tick) => tick.value));
  const bottom = transform(Math.min(first, low));
  const span = transform(last) - bottom;
  return { ticks, position: (value) => (transform(value) - bottom) / span };
}

const isPlain = (size: number) => size >= 1e-3 && size < 1e6;

/** Formats 2.5e34 as "2.5e34". */
const scientific = (value: number) =>
  value.toExponential().replace("e+", "e").replace(/e0$/, "");

/** Rounds [low, high] outward to multiples of `step` and returns them all. */
function cover(low: number, high: number, step: number): number[] {
  // The tolerance absorbs the error of single-precision values.
  const first = Math.floor(low / step + 1e-5);
  const last = Math.max(Math.ceil(high / step - 1e-5), first + 1);
  return multiples(first * step, last * step, step);
}

function linearScale(values: number[], count: number): ValueScale {
  let [low, high] = range(values);
  const size = Math.max(-low, high);
  // Show a constant in relation to zero.
  if (high - low <= size * 1e-6)
    [low, high] = size === 0 ? [0, 1] : [Math.min(low, 0), Math.max(high, 0)];
  const least = values.every(Number.isInteger) ? 1 : 0;
  const step = roundStep(Math.max(least, (high - low) / count));
  const plain = size === 0 || isPlain(size);
  const ticks = cover(low, high, step).map((value) => ({
    value,
    label: plain ? value.toFixed(decimals(step)) : scientific(value),
  }));
  return between(ticks, (value) => value);
}

/** Labels all values in plain notation, or else all in scientific notation. */
function logTicks(values: number[]): Tick[] {
  const plain = magnitudes(values).every(isPlain);
  return values.map((value) => ({
    value,
    label: plain ? String(value) : scientific(value),
  }));
}

/** Returns the exponents of at most about `count` + 1 decades that cover
 * [low, high]. */
function exponents(low: number, high: number, count: number): number[] {
  const [from, to] = [Math.log10(low), Math.log10(high)];
  return cover(from, to, roundStep(Math.max(1, (to - from) / count)));
}

function logScale(low: number, high: number, count: number): ValueScale {
  // Add ticks at 2 and 5 times each power of ten if there is room for three
  // ticks per decade. Then drop all but one tick beyond each end of the data.
  const factors = 3 * Math.log10(high / low) < count ? [1, 2, 5] : [1];
  const all = exponents(low, high, count).flatMap((exponent) =>
    factors.map((factor) => Number(`${factor}e${exponent}`)),
  );
  const needed = all.filter(
    (_, i) => (all[i + 1] ?? Infinity) > low && (all[i - 1] ?? 0) < high,
  );
  return between(logTicks(needed.length > 1 ? needed : all), Math.log10);
}

/** A logarithmic axis for both signs, with zero one tick from either side. */
function symmetricLogScale(values: number[], count: number): ValueScale {
  const [low, high] = range(values);
  const sides = low < 0 && high > 0 ? 2 : 1;
  const [least, most] = range(magnitudes(values));
  const powers = exponents(least, most, Math.max(1, count / sides - 1));
  const [first = 0, second = 1] = powers;
  const side = (sign: number, limit: number) =>
    powers
      .filter((_, i) => (i === 0 ? 0 : 10 ** (powers[i - 1] ?? 0)) < limit)
      .map((exponent) => sign * Number(`1e${exponent}`));
  return between(
    logTicks([...side(-1, -low).reverse(), 0, ...side(1, high)]),
    // Shift the exponents so that the smallest tick, 10^first, lies one tick
    // interval (second - first) from zero.
    (value) =>
      value &&
      Math.sign(value) * (Math.log10(Math.abs(value)) + second - 2 * first),
  );
}
