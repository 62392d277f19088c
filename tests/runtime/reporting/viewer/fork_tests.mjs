// Tests the fork dialog, and what the viewer shows of a fork.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { folder, program, view } from "./browser.mjs";
import {
  ask,
  box,
  canvasTexts,
  open,
  replay,
  search,
  stragglerRecording,
  test,
  waitForSeek,
  waitForUrlState,
  watchTexts,
} from "./harness.mjs";

function fork(name, at, ...settings) {
  const out = `${folder}/runs/${name}`;
  execFileSync(program, [
    "fork",
    stragglerRecording("straggler"),
    "--at",
    at,
    "--out",
    out,
    "--force",
    "--quiet",
    "--threads",
    "1",
    ...settings.flatMap((x) => ["--set", x]),
  ]);
  return out;
}

await test("fork: has its parent's history", async () => {
  const out = fork("crash", "100", "fault=[{node=2, at='0s'}]");
  const from = await view([out]);
  const both = (endpoint, parameters) =>
    Promise.all(
      [0, 1].map((recording) =>
        ask(from, endpoint, { recording, ...parameters }),
      ),
    );
  for (let event = 1; event <= 100; ++event) {
    const [own, parent] = await both("moment", { event });
    const activities = ({ nodes }) => nodes.map((node) => node.slice(0, 2));
    assert.deepEqual(
      activities(own),
      activities(parent),
      `after event ${event}`,
    );
  }
  const { time, nodes } = await ask(from, "moment", { event: 100 });
  const [own, parent] = await both("lanes", {
    from: 0,
    to: time,
    columns: 999,
    nodes: [2],
  });
  const until = ({ lanes }) =>
    lanes[0].spans
      .filter(([begin]) => begin < time)
      .map(([begin, , activity]) => [begin, activity]);
  assert.deepEqual(until(own), until(parent));
  assert.equal(nodes[2][0], 1);
  assert.equal(replay(out, "goto 100", "show 2").activity, "computing");
  await from.end();
});

await test("fork: labels a straggler only while it is slow, and exports both branches", async () => {
  const long = [
    "node.2.slowdown=1",
    "link.latency=21ms",
    "optimizer.lr=0.011",
    "link.jitter=0ms",
  ];
  const from = await view([fork("recovered", "300ms", ...long)]);
  const page = await open("#event=50&metric=loss", {
    from,
    prepare: watchTexts,
  });
  await canvasTexts(page, ".timeline canvas", "node 2 (slow)");
  await search(page, "goto end");
  await canvasTexts(page, ".timeline canvas", "node 2");
  // The fork's long name stays clear of the axis and of the curves.
  const legend = await box(page, ".chart-legend.series");
  const plot = await box(page, ".plot-area");
  assert.ok(legend.x >= plot.x && legend.y + legend.height <= plot.y);
  await page.screenshot({ path: `${folder}/screenshots/legend.png` });
  const file = page.waitForEvent("download");
  await page.click('.chart-toolbar :text("CSV")');
  const [header] = readFileSync(await (await file).path(), "utf8").split("\n");
  const columns = (column) => [0, 1, 2, 3, 4, 5].map(column);
  const expected = [
    ...columns((i) => `"${long.join(", ")}: node ${i}"`),
    ...columns((i) => `ideal_ring: node ${i}`),
  ];
  assert.equal(header, `seconds,${expected}`);
  await page.context().close();
  await from.end();
});

await test("fork: holds the page still, starts at the start, and is found again", async () => {
  const parent = stragglerRecording("straggler");
  const from = await view([parent]);
  const page = await open("#event=20", { from });
  const dialog = page.locator("[role=dialog]");
  for (let opening = 0; opening < 2; ++opening) {
    await page.keyboard.press("Space");
    await page.waitForSelector('button:text("Pause")');
    await page.keyboard.press("f");
    await page.waitForSelector('button:text("Play")');
    await dialog.waitFor();
    await page.keyboard.type("c b");
    assert.match(await page.inputValue("textarea"), /c b/);
    await page.click('.presets :text("learning rate")');
    const shown = await dialog.locator("p").first().textContent();
    await page.keyboard.press("End");
    await waitForUrlState(page, "event", /event (\d+)/.exec(shown)[1]);
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  }
  await Promise.all([waitForSeek(page), page.keyboard.press("Home")]);
  await waitForUrlState(page, "event", 0);
  await page.keyboard.press("f");
  await page.fill("textarea", "seed=7");
  await Promise.all([waitForSeek(page), page.click("[role=dialog] .play")]);
  const out = (await page.textContent(".folder")).replace("saved in ", "");
  await page.waitForSelector(".live", { state: "detached", timeout: 60_000 });
  assert.ok(existsSync(`${folder}/${out}/run.caps`), out);
  await page.context().close();
  await from.end();

  const again = await view([parent]);
  const { error } = await ask(again, "open_fork", { file: parent });
  assert.match(error, /is not a saved fork/);
  const next = await open("#event=0", { from: again });
  const offered = next.locator(`optgroup [title$="${out}"]`);
  await next.selectOption(
    '[aria-label="Recording"]',
    await offered.getAttribute("value"),
  );
  await next.waitForSelector('.branch-point:has-text("seed=7")');
  await next.context().close();
  await again.end();
});
