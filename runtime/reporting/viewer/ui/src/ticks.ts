/** Round numbers from `from` to `to`, about `count` of them, and how far they
 * are apart. */
export function ticks(
  from: number,
  to: number,
  count: number,
): { at: number[]; grain: number } {
  const rough = (to - from) / Math.max(count, 1);
  const power = 10 ** Math.floor(Math.log10(rough));
  const grain = ([1, 2, 5].find((x) => x * power >= rough) ?? 10) * power;
  const at: number[] = [];
  for (let i = Math.ceil(from / grain); i * grain <= to; ++i)
    at.push(i * grain);
  return { at, grain };
}
