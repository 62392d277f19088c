// Tests the layout of the HTML report in the browser.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { folder, program } from "./browser.mjs";
import { browser, longTest, stragglerRecording } from "./harness.mjs";

await longTest("report: shows all results on a phone", async () => {
  const one = stragglerRecording("straggler");
  const other = stragglerRecording("quick", ["link.latency=1ms"]);
  const page = await browser.newPage({ viewport: { width: 375, height: 700 } });
  for (const runs of [[one], [one, other]]) {
    const file = `${folder}/runs/report${runs.length}.html`;
    execFileSync(program, ["report", ...runs, "--out", file, "--force"]);
    await page.setContent(readFileSync(file, "utf8"));
    const edges = await page
      .locator("#results :is(td, .tile)")
      .evaluateAll((all) => all.map((x) => x.getBoundingClientRect().right));
    await page
      .locator("#results")
      .screenshot({ path: `${folder}/screenshots/phone${runs.length}.png` });
    assert.ok(edges.length > 0 && Math.max(...edges) <= 375, String(edges));
    assert.equal(
      await page.evaluate(() => document.documentElement.scrollWidth),
      375,
    );
  }
  await page.close();
});
