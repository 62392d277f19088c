/** Returns about `count` round axis ticks in [from, to], and their spacing. */
export function ticks(
  from: number,
  to: number,
  count: number,
): { at: number[]; resolution: number } {
  const rough = (to - from) / Math.max(count, 1);
  const power = 10 ** Math.floor(Math.log10(rough));
  const resolution = ([1, 2, 5].find((x) => x * power >= rough) ?? 10) * power;
  const at: number[] = [];
  for (let i = Math.ceil(from / resolution); i * resolution <= to; ++i)
    at.push(i * resolution);
  return { at, resolution };
}
