// Tests the viewer's axes at all magnitudes, without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { buildSync } from "esbuild";

const { outputFiles } = buildSync({
  stdin: {
    contents: 'export * from "./src/ticks"; export * from "./src/value_scale";',
    resolveDir: ".",
  },
  bundle: true,
  format: "esm",
  write: false,
});
const { characterWidth, needsLog, timeTicks, valueScale } = await import(
  `data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`
);

const labels = (ticks) => ticks.map((x) => x.label).join(", ");

test("time labels are exact and do not overlap", () => {
  assert.equal(labels(timeTicks(0, 2e9, 400)), "0, 0.5 s, 1.0 s, 1.5 s, 2.0 s");
  assert.equal(
    labels(timeTicks(0, 14 * 3600e9, 400)),
    "0, 2 h, 4 h, 6 h, 8 h, 10 h, 12 h, 14 h",
  );
  assert.equal(
    labels(timeTicks(3500e9, 4300e9, 400)),
    "1 h, 1 h 5 min, 1 h 10 min",
  );
  const units = { ns: 1, µs: 1e3, ms: 1e6, s: 1e9, min: 60e9, h: 3600e9 };
  for (const from of [0, 999, 987_654_321, 86_400e9])
    for (let span = 1000; span < 1e15; span *= 1.37)
      for (const width of [240, 500, 1400]) {
        const ticks = timeTicks(from, from + span, width);
        const context = `${from} + ${span} in ${width} px: ${labels(ticks)}`;
        assert.ok(ticks.length >= (from === 0 ? 2 : width > 240), context);
        const seen = new Set();
        ticks.forEach(({ value, label }, i) => {
          if (value === 0) return;
          let sum = 0;
          for (const [, number, unit] of label.matchAll(/(\S+) (\S+)/g)) {
            seen.add(unit);
            sum += Math.round(number * units[unit]);
          }
          assert.equal(sum, value, context);
          const gap = ((value - ticks[i - 1]?.value) / span) * width;
          assert.ok(!(gap < label.length * characterWidth), context);
        });
        assert.ok(seen.size <= 1 || from + span > 120e9, context);
      }
});

test("value axes cover the data with exact labels", () => {
  const sizes = [1e-12, 3e-7, 0.03, 0.45, 1, 2.3, 7, 950, 1e6, 2e34, 3e38];
  const all = [0, ...sizes, ...sizes.map((x) => -x)].map(Math.fround);
  for (const a of all)
    for (const b of [...all, a * 1.0001])
      for (const log of [false, true])
        for (const intervals of [2, 5, 8]) {
          const { ticks, position } = valueScale([a, b], log, intervals);
          const context = `${a} to ${b}, log ${log}: ${labels(ticks)}`;
          assert.ok(ticks.length >= 2, context);
          assert.ok(ticks.length <= Math.max(7, intervals + 5), context);
          for (const x of [a, b, ...ticks.map((tick) => tick.value)])
            assert.ok(Math.abs(position(x) - 0.5) < 0.501, context);
          ticks.forEach(({ value, label }, i) => {
            assert.ok(Number(label) === value && label.length <= 12, context);
            if (i === 0) return;
            const gap = position(value) - position(ticks[i - 1].value);
            assert.ok(intervals < 5 || gap > 0.5 / intervals, context);
          });
        }
  assert.equal(
    labels(valueScale([2.3, 2e34], true, 5).ticks),
    "1, 1e10, 1e20, 1e30, 1e40",
  );
});

test("the axis is logarithmic only if a linear one hides the data", () => {
  const curve = (f) => Array.from({ length: 100 }, (_, i) => f(i));
  assert.ok(needsLog(curve((i) => (i === 50 ? 900 : 2))));
  assert.ok(needsLog(curve((i) => (i < 3 ? 2.3 : 2e34 / i))));
  assert.ok(needsLog(curve((i) => 0.8 ** i)));
  assert.ok(!needsLog(curve((i) => 2.3 - i / 50)));
  assert.ok(!needsLog(curve((i) => 1 + Math.cos((Math.PI * i) / 100))));
  assert.ok(!needsLog(curve((i) => i % 5)));
  assert.ok(!needsLog([]));
});
