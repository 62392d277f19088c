// Browser tests of the viewer, on recordings of real runs.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  copyFileSync,
  existsSync,
  openSync,
  readFileSync,
  writeSync,
  writeFileSync,
} from "node:fs";
import { DatabaseSync } from "node:sqlite";
import {
  killedRecording,
  folder,
  live,
  program,
  recording,
  view,
} from "./browser.mjs";
import {
  ask,
  axisLabels,
  box,
  browser,
  canvasTexts,
  failures,
  finish,
  longTest,
  open as openPage,
  replay,
  search,
  smallTestSet,
  stragglerRecording,
  test,
  urlState,
  waitForSeek,
  waitForText,
  waitForUrlState,
  watchTexts,
} from "./harness.mjs";

const small = ["training.epochs=2", "data.samples_per_node=960", smallTestSet];
const ring = recording("ring3", "ideal_ring", small);
const servers = recording("async", "protocols/async_sgd", [
  "training.epochs=1",
  "data.samples_per_node=640",
  smallTestSet,
]);
const killed = await killedRecording("cut", "ideal_ring", [
  "data.samples_per_node=64",
  smallTestSet,
]);

const server = await view([ring, servers, killed]);
const open = (link, options) => openPage(link, { from: server, ...options });

await test("opens paused, and a search finds the first match", async () => {
  const page = await open("#recording=1");
  await waitForText(page, "Start");
  await page.waitForSelector(".plot svg");
  assert.equal(await page.locator("button.play").textContent(), "Play");
  const line = "until staleness > 2";
  const first = replay(servers, line).event.sequence;
  await search(page, line);
  await waitForUrlState(page, "event", first);
  assert.equal(await page.locator(".earlier-match").count(), 0);
  // A search from a later event also offers the first match.
  await search(page, "goto end");
  await waitForUrlState(page, "event", replay(servers, "goto end").position);
  await search(page, line);
  await page.click(".earlier-match button");
  await waitForUrlState(page, "event", first);
  await page.context().close();
});

await test("plays on Space and pauses for a command", async () => {
  const page = await open();
  const clock = page.locator(".clock");
  await page.keyboard.press("Space");
  await page.waitForSelector('button:text("Pause")');
  const before = await clock.textContent();
  await page.waitForFunction(
    (text) => document.querySelector(".clock").textContent !== text,
    before,
  );
  await page.screenshot({ path: `${folder}/screenshots/playing.png` });
  await page.keyboard.press("/");
  await page.waitForSelector('button:text("Play")');
  await page.context().close();
});

await test("steps like the CLI debugger", async () => {
  const page = await open();
  for (const [key, lines] of [
    ["ArrowRight", ["step"]],
    ["Shift+ArrowRight", ["step", "step round"]],
    ["ArrowLeft", ["step", "step round", "back"]],
    ["End", ["goto end"]],
  ]) {
    const { event } = replay(ring, ...lines);
    await page.keyboard.press(key);
    await waitForText(page, `event ${event.sequence} of`);
    await waitForUrlState(page, "event", event.sequence);
  }
  await page.context().close();
});

await test("shows the causal chain", async () => {
  const page = await open("#event=100");
  await waitForText(page, "event 100 of");
  await page.keyboard.press("w");
  const { chain } = replay(ring, "why 100 200");
  await page.waitForSelector(".chain .row");
  // No row repeats another, and together they count every cause.
  const rows = await page.locator(".chain .time + span").allTextContents();
  const parts = rows.map((row) => row.split(" × "));
  assert.ok(rows.length < chain.length);
  assert.equal(new Set(parts.map(([label]) => label)).size, rows.length);
  assert.equal(
    parts.reduce((sum, [, count = 1]) => sum + Number(count), 0),
    chain.length,
  );
  await page.screenshot({ path: `${folder}/screenshots/why.png` });
  await page.locator(".chain .row").nth(1).click();
  const last = chain.at(-1);
  const other = chain.findLast((cause) =>
    ["kind", "source", "destination"].some((key) => cause[key] !== last[key]),
  );
  await waitForUrlState(page, "event", other.sequence);
  await page.context().close();
});

await test("scrubs and zooms on the timeline", async () => {
  const page = await open("#event=0&from=0&to=100000000");
  const { x, y, width } = await box(page, ".timeline canvas");
  await page.mouse.move(x + width / 3, y + 8);
  await page.mouse.down();
  await page.mouse.move(x + width / 2, y + 8, { steps: 4 });
  await page.mouse.up();
  await page.waitForFunction(
    () => Number(new URLSearchParams(location.hash.slice(1)).get("event")) > 30,
  );
  await page.mouse.wheel(0, -400);
  await page.waitForFunction(
    () =>
      Number(new URLSearchParams(location.hash.slice(1)).get("to")) <
      90_000_000,
  );
  const { from, to } = await urlState(page);
  assert.ok(Number(from) > 0 && Number(to) - Number(from) < 50_000_000);
  await page.keyboard.press("0");
  await waitForUrlState(page, "from", 0);
  await page.context().close();
});

await test("selects a range on the chart", async () => {
  const page = await open();
  // Hide the other recordings, whose lengths extend the time axis.
  for (const name of ["async", "cut"])
    await page.click(`.chart-legend button:has-text("${name}")`);
  await page.waitForFunction(
    () => document.querySelectorAll(".chart:first-child .line").length === 3,
  );
  const { x, y, width, height } = await box(page, ".plot-area >> nth=0");
  await page.mouse.move(x + width * 0.5, y + height / 2);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.75, y + height / 2, { steps: 4 });
  await page.mouse.up();
  await page.waitForFunction(
    () => Number(new URLSearchParams(location.hash.slice(1)).get("from")) > 0,
  );
  const { from, to } = await urlState(page);
  const end = replay(ring, "goto end").event.time;
  assert.ok(
    Math.abs(from / end - 0.5) < 0.02 && Math.abs(to / end - 0.75) < 0.02,
    `${from} ${to} of ${end}`,
  );
  await page.context().close();
});

await test("shows several tall charts, apart from the timeline", async () => {
  const page = await open("#event=0", { viewport: { width: 950, height: 650 } });
  await axisLabels(page, "test_acc", "y-axis");
  const plot = '.chart[aria-label="loss"] .plot';
  const small = await box(page, plot);
  assert.ok(small.height >= 140, `${small.height} px`);
  const axis = await box(page, ".x-axis >> nth=-1");
  const timeline = await box(page, ".timeline");
  assert.ok(timeline.y - (axis.y + axis.height) >= 40);
  const handle = await box(page, '.splitter[aria-orientation="vertical"]');
  await page.mouse.move(handle.x, 300);
  await page.mouse.down();
  await page.mouse.move(handle.x - 50, 300);
  await page.mouse.up();
  assert.equal(Math.round((await box(page, plot)).width - small.width), 50);
  await page.keyboard.press("c");
  assert.ok((await box(page, plot)).height > small.height + 50);
  await page.selectOption('[aria-label="Add a metric"]', "norm");
  await page.click('.chart[aria-label="loss"] [title="Remove the chart"]');
  await page.waitForFunction(() =>
    location.hash.includes("metric=norm&metric=test_acc&"),
  );
  await page.context().close();
});

await test("plots a diverged run on a logarithmic axis", async () => {
  const settings = ["optimizer.lr=30", "model.name=mlp", ...small];
  const file = recording("diverged", "ideal_ring", settings, 4);
  const from = await view([file]);
  const page = await open("", { from });
  const labels = await axisLabels(page, "loss", "y-axis");
  assert.ok(labels.length >= 4, labels.join());
  assert.ok(labels[0] <= 2 && labels.at(-1) >= 1e30, labels.join());
  for (const x of labels) assert.match(x, /^1(e-?\d+)?$/);
  const chart = page.locator('.chart[aria-label="loss"]');
  assert.equal(await chart.locator(".non-finite").count(), 1);
  await chart.locator(':text("NaN or inf")').click();
  await waitForText(page, "diverged");
  const nan = replay(file, "until kind = 'gradient_ready' and loss is null");
  await waitForUrlState(page, "event", nan.position);
  await page.screenshot({ path: `${folder}/screenshots/diverged.png` });
  await page.context().close();
  await from.end();
});

/** Counts the graph's message dots, and those that touch a step label. */
function watchDots() {
  const context = CanvasRenderingContext2D.prototype;
  const { arc, clearRect, fillText } = context;
  let dots = [];
  window.seen = { dots: 0, mostDots: 0, labels: 0, overlaps: 0 };
  context.clearRect = function (...args) {
    dots = [];
    clearRect.apply(this, args);
  };
  context.arc = function (x, y, radius, ...args) {
    if (this.canvas.matches(".front") && radius < 10) {
      dots.push([x, y, radius]);
      ++seen.dots;
      seen.mostDots = Math.max(seen.mostDots, dots.length);
    }
    arc.call(this, x, y, radius, ...args);
  };
  context.fillText = function (text, x, y, ...args) {
    if (text.startsWith("step")) {
      const half = this.measureText(text).width / 2;
      ++seen.labels;
      for (const [dotX, dotY, r] of dots)
        if (Math.abs(dotX - x) < half + r && Math.abs(dotY - y) < 6 + r)
          ++seen.overlaps;
    }
    fillText.call(this, text, x, y, ...args);
  };
}

await test("draws a hierarchy, with its server and straggler in view", async () => {
  const from = await view([
    recording("hierarchy", "protocols/hierarchical_fedavg", [
      ...["training.rounds=1", "protocol.site_rounds=1", smallTestSet],
      ...["protocol.local_steps=2", "node=[{id=17, slowdown=3}]"],
    ]),
  ]);
  const { event, nodes } = await ask(from, "moment", { time: 40e6 });
  // The server and the last site both wait for the work of the slow client.
  assert.deepEqual([nodes[20][1], nodes[24][1]], [17, 17]);
  const page = await open(`#event=${event}`, { from, prepare: watchTexts });
  await page.waitForSelector('header :text("20 clients, 1 server, 4 sites")');
  await page.waitForSelector('[aria-label="test_acc"] span:text("server 20")');
  // The server reports the mean of its clients, so no band is drawn or named.
  await page.waitForSelector('[aria-label="train_loss"] span:text("mean")');
  assert.equal(await page.locator('.chart :text("range of")').count(), 0);
  const lanes = await canvasTexts(page, ".timeline canvas", "server 20");
  const [first, second, third] = ["server 20", "client 17 (slow)", "site 21"];
  assert.ok(lanes[first].y < lanes[second].y);
  assert.ok(lanes[second].y < lanes[third].y);
  await page.click(".timeline canvas", { position: lanes[second] });
  await waitForText(page, "3.0 times as long as the median client");
  await page.keyboard.press("ArrowUp");
  await waitForText(page, "waiting for client 17");
  const at = await canvasTexts(page, ".graph .front", "20");
  const distance = (a, b) => Math.hypot(at[a].x - at[b].x, at[a].y - at[b].y);
  for (let client = 0; client < 20; ++client) {
    const site = 21 + Math.floor(client / 5);
    assert.ok(distance(site, 20) < distance(client, 20));
    assert.ok(distance(client, site) < distance(client, 20));
  }
  await page.context().close();
  await from.end();
});

await test("shows unsampled clients as idle", async () => {
  const from = await view([
    recording("sampled", "protocols/fedavg", [
      ...["partition={kind='iid'}", "data.samples_per_node=50", smallTestSet],
      ...["training.rounds=4", "link.latency=10ms"],
    ]),
  ]);
  // In each round, 5 of 20 clients download, compute and upload for 10 ms each.
  for (let round = 0; round < 4; ++round)
    for (const [offset, expected] of [
      [5e6, [15, 0, 5]],
      [15e6, [15, 5, 0]],
      [25e6, [15, 0, 5]],
    ]) {
      const time = 30e6 * round + offset;
      const clients = (await ask(from, "moment", { time })).nodes.slice(0, 20);
      const count = (x) => clients.filter(([activity]) => activity === x).length;
      // Idle, computing, and waiting for latency.
      assert.deepEqual([0, 1, 5].map(count), expected, `at ${time}`);
    }
  await from.end();
});

await test("groups many clients around their server", async () => {
  const from = await view([
    recording("clients", "protocols/fedavg", [
      ...["partition={kind='iid'}", "data.samples_per_node=50", smallTestSet],
      ...["nodes.count=300", "protocol.clients_per_round=300"],
      "training.rounds=1",
    ]),
  ]);
  const page = await open("#event=0", { from, prepare: watchTexts });
  await page.selectOption('[aria-label="View"]', "graph");
  await canvasTexts(page, ".graph .front", "9"); // the size of a group
  // The metrics of 300 edges do not displace the others.
  await axisLabels(page, "test_acc", "y-axis");
  await page.context().close();
  await from.end();
});

await test("keeps message dots off the labels", async () => {
  for (const link of ["#event=400", "#recording=1&event=200"]) {
    const page = await open(link, { prepare: watchDots });
    // A busy machine draws few frames, so the run may have to play again.
    const drawn = () => page.evaluate(() => Math.min(seen.dots, seen.labels));
    for (let before = Infinity, stalls = 0, now; (now = await drawn()) <= 300; ) {
      if (now <= before) {
        assert.ok(++stalls < 30, "playback draws no messages");
        await page.keyboard.press("Space");
      }
      before = now;
      await page.waitForTimeout(2000);
    }
    assert.equal(await page.evaluate(() => seen.overlaps), 0);
    await page.context().close();
  }
});

await longTest("redraws every canvas in the same frame as a resize", async () => {
  const page = await open("#event=100", { deviceScaleFactor: 2 });
  await waitForText(page, "event 100 of");
  // Resize observers run in creation order just before painting, so this one
  // sees the first frame that the viewer shows at the new size.
  await page.evaluate(() => {
    const canvases = [
      ...document.querySelectorAll(".graph canvas, .timeline canvas"),
    ];
    const pixels = (x) =>
      x.getContext("2d").getImageData(0, 0, x.width, x.height).data;
    window.firstFrames = {};
    new ResizeObserver(() => {
      const [edges, nodes] = canvases.map(pixels);
      // The topmost edge pixel is a vertex, which its node must cover.
      const vertex = edges.findIndex((x, i) => i % 4 === 3 && x > 0);
      window.firstFrames[innerWidth] ??= {
        scales: canvases.flatMap((x) => [
          x.width / x.clientWidth,
          x.height / x.clientHeight,
        ]),
        vertexAlpha: nodes[vertex],
      };
    }).observe(document.body);
  });
  // 700 px selects the single-column layout.
  for (const [width, height] of [
    [1500, 600],
    [700, 900],
    [1000, 900],
  ]) {
    await page.setViewportSize({ width, height });
    const frame = await page.waitForFunction(
      (x) => window.firstFrames[x],
      width,
    );
    assert.deepEqual(await frame.jsonValue(), {
      scales: [2, 2, 2, 2, 2, 2],
      vertexAlpha: 255,
    });
  }
  await page.context().close();
});

await test("inspects a node", async () => {
  const page = await open("#event=500");
  const { x, y, width, height } = await box(page, ".graph .front");
  // The first node of a ring is at the top.
  for (let down = 5; down < height / 2; down += 16) {
    await page.mouse.move(x + width / 2, y + down);
    if (
      await page.evaluate(
        () =>
          document.querySelector(".graph .front").style.cursor === "pointer",
      )
    )
      break;
  }
  await page.mouse.down();
  await page.mouse.up();
  await waitForUrlState(page, "node", 0);
  const { layers } = replay(ring, "goto 500", "show 0 weights");
  await page.waitForSelector('td :text("conv1.weight")');
  assert.equal(await page.locator("aside tbody tr").count(), layers.length);
  const norm = await page.locator("td.number").first().textContent();
  await page.selectOption('[aria-label="Compared with"]', "node 1");
  await page.waitForFunction(
    (before) => document.querySelector("td.number").textContent !== before,
    norm,
  );
  await page.click('button:text("conv1.weight")');
  await page.waitForSelector(".layer .pixels");
  assert.equal(await page.locator(".layer .pixels").count(), 6);
  await page.screenshot({ path: `${folder}/screenshots/node.png` });
  await page.click('[role=tab]:text("Predictions")');
  await page.waitForSelector(".samples li");
  assert.equal(await page.locator(".samples li").count(), 12);
  await page.screenshot({ path: `${folder}/screenshots/predictions.png` });
  await page.click('[role=tab]:text("Links")');
  await page.waitForSelector('button:text("to 2")');
  await page.click('[role=tab]:text("Options")');
  await waitForText(page, "momentum");
  await page.keyboard.press("Escape");
  await page.waitForSelector("[role=tab]", { state: "detached" });
  await page.context().close();
});

await longTest("shows next-token predictions", async () => {
  const text = Array.from({ length: 9000 }, (_, i) => i).join(" ");
  const file = `${folder}/numbers.txt`;
  writeFileSync(file, text);
  const tiny = ["training.steps=2", "model.width=8", `data.path=${file}`];
  const from = await view([recording("gpt", "features/diloco_gpt", tiny)]);
  const page = await open("#event=4&node=0", { from });
  await page.click('[role=tab]:text("Predictions")');
  const shown = await page.locator(".samples samp").first().textContent();
  const start = Math.floor(text.length * 0.9);
  assert.equal(shown.replace("␣", " "), text.slice(start, start + 33));
  await page.screenshot({ path: `${folder}/screenshots/tokens.png` });
  await page.context().close();
  await from.end();
});

await test("completes and evaluates conditions", async () => {
  const page = await open("#recording=1&event=0");
  await page.keyboard.press("/");
  await page.keyboard.type("until stal");
  await page.keyboard.press("Tab");
  await page.waitForFunction(
    () => document.getElementById("prompt").value === "until staleness",
  );
  await page.keyboard.type(" > 2");
  await page.keyboard.press("Enter");
  const { event } = replay(servers, "until staleness > 2");
  await waitForUrlState(page, "event", event.sequence);
  await page.fill("#prompt", "until (");
  await page.keyboard.press("Enter");
  await page.waitForSelector("pre.error");
  await page.screenshot({ path: `${folder}/screenshots/server.png` });
  await page.context().close();
});

await longTest("restores state from the URL and supports dark mode", async () => {
  const page = await open("#event=200&node=2&metric=loss&colorMetric=loss", {
    colorScheme: "dark",
  });
  await waitForText(page, "event 200 of");
  await waitForText(page, "Node 2");
  assert.equal(
    await page.locator('[aria-label="Node color"]').inputValue(),
    "loss",
  );
  assert.equal(
    await page.evaluate(
      () => getComputedStyle(document.documentElement).colorScheme,
    ),
    "dark",
  );
  await page.screenshot({ path: `${folder}/screenshots/dark.png` });
  await page.keyboard.press("t");
  assert.equal(
    await page.evaluate(
      () => getComputedStyle(document.documentElement).colorScheme,
    ),
    "light",
  );
  await page.context().close();
});

await test("compares and bookmarks positions", async () => {
  const page = await open("#event=9&node=0");
  await waitForText(page, "event 9 of");
  await page.keyboard.press("p");
  await page.keyboard.press("m");
  await page.keyboard.type("early");
  await page.keyboard.press("Enter");
  await page.waitForSelector('.marks :text("early")');
  await page.keyboard.press("Escape");
  await page.keyboard.press("End");
  await waitForUrlState(page, "event", replay(ring, "goto end").event.sequence);
  await page.selectOption('[aria-label="Compared with"]', "pinned");
  const differs = () =>
    Number(document.querySelector("td.number")?.textContent) > 0.001;
  await page.waitForFunction(differs);
  await page.click('.marks :text("early")');
  await waitForUrlState(page, "event", 9);
  await page.context().close();
});

await test("plots protocol state and lists a message's fields", async () => {
  const duals = recording("duals", "ideal_ring", [
    "protocol.name=pdmm_sgd",
    'model={name="logistic"}',
    'data={name="synthetic", samples_per_node=320}',
    "training.epochs=1",
    smallTestSet,
  ]);
  const from = await view([duals]);
  const { position } = replay(duals, "until kind = 'dual'");
  const page = await open(`#event=${position}&node=1`, { from });
  const drawn = (name) =>
    page.waitForSelector(`.chart[aria-label="state ${name}"] .plot svg`);
  await page.selectOption('[aria-label="Add a metric"]', "state ");
  await drawn("outgoing_dual");
  await page.selectOption('[aria-label="State"]', "state");
  await page.click('[aria-label="Plot received.dual[2] over time"]');
  await drawn("received.dual[2]");
  await page.click('summary:text("Fields")');
  await page.waitForSelector('dt:text-is("dual") + dd:has-text("[7850]")');
  await page.context().close();
  await from.end();
});

await test("re-executes the run for exact states", async () => {
  const page = await open("#event=100&node=1");
  await page.selectOption('[aria-label="State"]', "grad");
  await page.click(':text("Re-execute")');
  await page.waitForSelector('td :text("conv1.weight")');
  await page.context().close();
});

await test("dates old predictions, and both tabs follow exact", async () => {
  const from = await view([ring]);
  const page = await open("#event=200&node=0", { from });
  const { sequence } = replay(ring, "goto 200", "show 0 weights");
  const notice = page.locator(`:text("the snapshot at event ${sequence}.")`);
  for (const tab of ["Parameters", "Predictions"]) {
    await page.click(`[role=tab]:text("${tab}")`);
    await notice.waitFor();
    await search(page, "exact on");
    await notice.waitFor({ state: "detached" });
    await search(page, "exact off");
    await notice.waitFor();
  }
  await page.click(':text("Re-execute")');
  await notice.waitFor({ state: "detached" });
  await page.waitForSelector(".samples li");
  await page.context().close();
  await from.end();
});

await test("counts the traffic of links up to the playhead", async () => {
  const page = await open("#event=1&node=0");
  await page.click('[role=tab]:text("Links")');
  const shows = (count) =>
    page.waitForSelector(
      `tr:has-text("to 1") td:nth-child(2):text-is("${count}")`,
    );
  await shows(0);
  await search(page, "goto 100");
  const database = new DatabaseSync(ring, { readOnly: true });
  const { count } = database
    .prepare(
      "SELECT count(*) AS count FROM event WHERE source = 0 AND destination = 1 AND sequence <= 100",
    )
    .get();
  database.close();
  assert.ok(count > 0);
  await shows(count);
  // Only peers have a mean.
  const offers = page.locator(
    'option[value="mean"], option[value="mean_distance"]',
  );
  await page.click('[role=tab]:text("Parameters")');
  await page.waitForSelector('option[value="mean"]', { state: "attached" });
  await page.selectOption('[aria-label="Recording"]', "1");
  await waitForText(page, "Worker 0");
  await offers.first().waitFor({ state: "detached" });
  await page.context().close();
});

await longTest(
  "shows a pipeline's joined model, and each node's part",
  async () => {
    const short = ["training.steps=4", "evaluation.every=2 steps"];
    const from = await view([
      recording("gpipe", "examples/parts/pipeline", short),
    ]);
    const page = await open("#event=0&node=2&metric=test_loss", { from });
    await page.waitForSelector('.series :text("joined model")');
    assert.equal(await page.locator(".plot .line").count(), 1);
    await page.waitForSelector("td.number");
    for (const name of await page.locator("aside td .link").allTextContents())
      assert.match(name, /^2\./);
    await page.screenshot({ path: `${folder}/screenshots/pipeline.png` });
    await page.context().close();
    await from.end();
  },
);

await test("forks a run and links to the first difference", async () => {
  const page = await open("#event=300&node=0");
  await waitForText(page, "event 300 of");
  await page.keyboard.press("f");
  await page.click('.presets :text("four times slower")');
  await page.fill(
    "textarea",
    `${await page.inputValue("textarea")}\nnodes.count=5`,
  );
  await page.click("[role=dialog] .play");
  await page.waitForSelector('.error:has-text("cannot change")');
  await page.fill("textarea", "node=[{id=0, slowdown=4}]");
  await Promise.all([waitForSeek(page), page.click("[role=dialog] .play")]);
  await waitForUrlState(page, "recording", 3);
  await page.waitForSelector('.chart-legend :text("ring3 (parent)")');
  await page.waitForSelector(".plot .branch");
  await page.screenshot({ path: `${folder}/screenshots/fork.png` });
  await page.click(':text("first difference")');
  await page.waitForFunction(
    () =>
      Number(new URLSearchParams(location.hash.slice(1)).get("event")) > 300,
  );
  await page.context().close();
});

await test("tells latency from waiting, and labels every node", async () => {
  const file = stragglerRecording("straggler");
  const from = await view([file]);
  const { position } = replay(file, "goto 510ms");
  const prepare = () => {
    const context = CanvasRenderingContext2D.prototype;
    const { clearRect, fillText, setLineDash } = context;
    context.clearRect = function (...args) {
      Object.assign(this.canvas, { steps: 0, arrows: 0 });
      clearRect.apply(this, args);
    };
    context.fillText = function (text, ...args) {
      if (text.startsWith("step 1")) ++this.canvas.steps;
      fillText.call(this, text, ...args);
    };
    context.setLineDash = function (dashes) {
      if (dashes.length > 0) ++this.canvas.arrows;
      setLineDash.call(this, dashes);
    };
  };
  const page = await open(`#event=${position}&node=0`, { from, prepare });
  await waitForText(page, "message from node 1 in flight (latency)");
  await page.waitForFunction(() => {
    const { steps, arrows } = document.querySelector(".graph .front");
    return steps === 6 && arrows === 0;
  });
  // A lane that is too dense for single spans still names the cause.
  const dense = { from: 0, to: 9e8, columns: 4, nodes: [0] };
  assert.equal((await ask(from, "lanes", dense)).lanes[0].causes, "5555");
  // One second of simulated time plays in a minute.
  assert.equal(await page.textContent('[aria-label="Speed"]'), "17 ms/s");
  const line = page.locator('.chart[aria-label="test_acc"] .line').first();
  assert.match(await line.getAttribute("d"), /^M[\d. ]+(L[\d. ]+){9}$/);
  await page.context().close();
  await from.end();
});

/** Starts to play ring3, at about ten steps per second. */
async function playRing(prepare) {
  const settings = ["model.name=logistic", "training.epochs=2", smallTestSet];
  const from = await view([recording("welcome", "ring3", settings)]);
  const page = await open("#event=0&node=1", { from, prepare });
  await page.waitForSelector("td.number");
  await page.keyboard.press("Space");
  return { from, page };
}

await test("points to the straggler during fast playback", async () => {
  // Counts consecutive frames with an arrow from both fast nodes.
  const prepare = () => {
    const context = CanvasRenderingContext2D.prototype;
    const { clearRect, setLineDash } = context;
    let arrows = 0;
    window.steadyFrames = 0;
    context.clearRect = function (...args) {
      if (this.canvas.matches(".front")) {
        window.steadyFrames = arrows === 2 ? window.steadyFrames + 1 : 0;
        arrows = 0;
      }
      clearRect.apply(this, args);
    };
    context.setLineDash = function (dashes) {
      if (this.canvas.matches(".front") && dashes.length > 0) ++arrows;
      setLineDash.call(this, dashes);
    };
  };
  const { from, page } = await playRing(prepare);
  await page.waitForFunction(() => window.steadyFrames > 20, null, {
    timeout: 60_000,
  });
  await page.context().close();
  await from.end();
});

await test("does not pile up slowed messages on an edge", async () => {
  const { from, page } = await playRing(watchDots);
  // Until the canvas had its size, the nodes were as small as dots.
  await page.evaluate(() => (seen.mostDots = seen.dots = 0));
  await page.waitForFunction(() => seen.dots > 300, null, { timeout: 60_000 });
  await page.screenshot({ path: `${folder}/screenshots/dots.png` });
  // Each direction of the three edges has at most one message in flight.
  assert.ok((await page.evaluate(() => seen.mostDots)) <= 6);
  await page.context().close();
  await from.end();
});

await test("keeps the sidebar at the playhead during playback", async () => {
  const { from, page } = await playRing();
  await page.waitForSelector(".outdated td.number");
  await page.waitForSelector('aside dt:text("computing")');
  const frames = await page.evaluate(async () => {
    const text = (selector) => document.querySelector(selector).textContent;
    const result = [];
    while (result.length < 20) {
      await new Promise(requestAnimationFrame);
      result.push([text(".cards > :last-child h2"), text(".clock")]);
    }
    return result;
  });
  for (const [sidebar, clock] of frames)
    assert.equal(sidebar, clock.split(" /")[0]);
  await page.keyboard.press("Space");
  await page.waitForSelector(".outdated", { state: "detached" });
  await page.context().close();
  await from.end();
});

await test("suggests changes that start from the run's values", async () => {
  const file = stragglerRecording("planned", [
    "edge=[{from=1, to=0, latency='7ms'}]",
    "fault=[{node=4, at='900ms'}]",
  ]);
  const from = await view([file]);
  const { position } = replay(file, "goto 300ms");
  const page = await open(`#event=${position}`, { from });
  const suggested = async (name) => {
    await page.fill("textarea", "");
    await page.click(`.presets :text("${name}")`);
    return page.inputValue("textarea");
  };
  await page.keyboard.press("f");
  for (const [name, setting] of [
    ["no longer slow", "node.2.slowdown=1"],
    ["on all links", "link.latency=40ms\nedge.1-0.latency=27ms"],
    ["from node 0 to 1", "edge.0-1.latency=57ms"],
    ["learning rate", "optimizer.lr=0.02"],
  ])
    assert.equal(await suggested(name), setting);
  const crashes = await suggested("crashes");
  assert.match(crashes, /^fault=\[\{at="900ms", .*node=4\}, \{node=0, at="30/);
  assert.equal(await suggested("four times slower"), "node.0.slowdown=4");
  await Promise.all([waitForSeek(page), page.click("[role=dialog] .play")]);
  await waitForUrlState(page, "recording", 1);
  await page.waitForSelector(".live", { state: "detached", timeout: 60_000 });
  // The straggler stays slow: it takes 50 ms per step.
  const { nodes } = await ask(from, "moment", { recording: 1, event: 1e6 });
  assert.equal(nodes[2][2], 20);
  // A fork of this fork starts from its values.
  await page.keyboard.press("f");
  assert.equal(await suggested("four times slower"), "node.0.slowdown=16");
  await page.context().close();
  await from.end();
});

await test("keeps the moment and the charts in another branch", async () => {
  const parent = stragglerRecording("straggler");
  const out = `${folder}/runs/nearer`;
  execFileSync(program, [
    ...["fork", parent, "--at", "300ms", "--set", "link.latency=5ms"],
    ...["--out", out, "--force", "--quiet", "--threads", "1"],
  ]);
  const from = await view([out]);
  const page = await open("#event=0&metric=state+outgoing_dual", { from });
  const chart = '.chart[aria-label="state outgoing_dual"] .plot svg';
  await page.waitForSelector(chart);
  assert.deepEqual(
    await page.locator('[aria-label="Recording"] option').allTextContents(),
    ["link.latency=5ms", "ideal_ring"],
  );
  await search(page, "goto 600ms");
  const inFork = replay(out, "goto 600ms").position;
  await waitForUrlState(page, "event", inFork);
  await page.selectOption('[aria-label="Recording"]', "1");
  await waitForUrlState(page, "event", replay(parent, "goto 600ms").position);
  await page.waitForSelector(chart);
  assert.equal(await page.locator(".prompt pre").count(), 0);
  await search(page, "branch 1");
  await waitForUrlState(page, "event", inFork);
  // Before the fork, both branches have the same events.
  await search(page, "goto 20");
  await waitForUrlState(page, "event", 20);
  await search(page, "branch 2");
  await waitForUrlState(page, "recording", 1);
  assert.equal((await urlState(page)).event, "20");
  await page.context().close();
  await from.end();
});

await test("shows the same colors and difference in each branch", async () => {
  const parent = stragglerRecording("straggler");
  const out = `${folder}/runs/farther`;
  execFileSync(program, [
    ...["fork", parent, "--at", "300ms", "--set", "compute.step_time=12ms"],
    ...["--out", out, "--force", "--quiet", "--threads", "1"],
  ]);
  const from = await view([out]);
  const timeIn = async (recording) =>
    (await ask(from, "apart", { recording, other: 1 - recording })).time;
  const times = [await timeIn(0), await timeIn(1)];
  assert.notEqual(times[0], times[1]);
  const earlier = Math.min(...times) / 1e6;
  const colors = [];
  for (const recording of [0, 1]) {
    const page = await open(`#recording=${recording}&event=0`, { from });
    const link = page.locator(':text("first difference")');
    assert.equal(await link.textContent(), `first difference at ${earlier} ms`);
    await link.click();
    await page.waitForSelector(`.clock:has-text("${earlier} ms")`);
    // The legend lists the current branch first.
    const swatches = page.locator(".charts > .chart-legend i");
    colors.push(await swatches.evaluateAll((all) => all.map((x) => x.style.background)));
    await page.screenshot({ path: `${folder}/screenshots/branch${recording}.png` });
    await page.context().close();
  }
  assert.equal(new Set(colors[0]).size, 2);
  assert.deepEqual(colors[0], colors[1].reverse());
  await from.end();
});

await test("plays a run or fork that had no events when it opened", async () => {
  const from = await view([ring]);
  const speedOf = (page) => page.textContent('[aria-label="Speed"]');
  // Hides the events from the next reply, as if the run were loading its data.
  const hideEvents = (page) =>
    page.route(
      /\/run$/,
      async (route) => {
        const run = await (await route.fetch()).json();
        const empty = { events: 0, end: 0, pace: 1, opening: 0, state: 1 };
        await route.fulfill({ json: { ...run, ...empty, metrics: [] } });
      },
      { times: 1 },
    );
  const page = await open("#event=300&metric=norm", { from });
  await waitForText(page, "event 300 of");
  const late = await open("", { from });
  await hideEvents(late);
  await late.reload();
  await late.waitForSelector(`output:text-is("${await speedOf(page)}")`);
  await late.context().close();

  await page.keyboard.press(".");
  await page.keyboard.press("f");
  await page.fill("textarea", "link.latency=20ms");
  const speed = await speedOf(page);
  await hideEvents(page);
  await Promise.all([waitForSeek(page), page.click("[role=dialog] .play")]);
  assert.equal(await speedOf(page), speed);
  await page.waitForSelector('.chart[aria-label="norm"]');
  await page.context().close();
  await from.end();
});

await test("overlays a fork from the command line on its parent", async () => {
  const out = `${folder}/runs/branch`;
  execFileSync(program, [
    ...["fork", ring, "--at", "300", "--set", "optimizer.lr=0.1"],
    ...["--out", out, "--force", "--quiet", "--threads", "1"],
  ]);
  const from = await view([out]);
  const page = await open("", { from });
  await page.waitForSelector('.branch-point:has-text("optimizer.lr=0.1")');
  const lines = page.locator('.chart[aria-label="loss"] .line');
  await lines.nth(1).waitFor();
  const [parent, fork] = await lines.evaluateAll((all) =>
    all.map((x) => x.getAttribute("d").slice(1).split("L")),
  );
  // The lines part within two steps after the marker.
  const marker = await page.locator(".branch path").first().getAttribute("d");
  const branch = parent.findIndex(
    (x) => Number.parseFloat(x) > Number.parseFloat(marker.slice(1)) + 0.1,
  );
  const difference = parent.findIndex((x, i) => x !== fork[i]);
  assert.ok(branch > 0 && difference >= branch && difference <= branch + 2);
  await page.click(".branch-point button");
  await waitForUrlState(page, "event", 300);
  await page.context().close();
  await from.end();
});

await test("exports curves as CSV and SVG", async () => {
  const page = await open();
  await page.waitForSelector(".plot svg");
  for (const [name, begin] of [
    ["CSV", "seconds,ring3: node 0,"],
    ["SVG", "<svg "],
  ]) {
    const file = page.waitForEvent("download");
    await page.click(`.chart-toolbar :text("${name}")`);
    assert.ok(
      readFileSync(await (await file).path(), "utf8").startsWith(begin),
    );
  }
  await page.context().close();
});

await test("follows a run to its end", async () => {
  // The run lasts until it is stopped, however slow the browser is.
  const run = await live("live", "ideal_ring", [
    "training.epochs=1000",
    "data.samples_per_node=3200",
  ]);
  // The page may open while the server still reports the run as loading.
  const prepare = () => {
    const { json } = Response.prototype;
    Response.prototype.json = async function () {
      const body = await json.call(this);
      if (this.url.endsWith("/run") && body.state === 1) body.state = 0;
      return body;
    };
  };
  const page = await open("", { from: run, prepare });
  await page.waitForSelector('.live[aria-pressed="true"]');
  const event = () =>
    Number(new URLSearchParams(location.hash.slice(1)).get("event"));
  await page.waitForFunction(
    () => document.querySelector(".clock").textContent > "0",
  );
  await page.screenshot({ path: `${folder}/screenshots/live.png` });
  const before = await page.evaluate(event);
  await page.waitForFunction(
    (x) => Number(new URLSearchParams(location.hash.slice(1)).get("event")) > x,
    before,
  );
  process.kill(run.pid, "SIGINT");
  // The recording is finalized to one file although the viewer has it open.
  await page.waitForSelector(".live", { state: "detached", timeout: 60_000 });
  const file = `${folder}/runs/live/run.caps`;
  assert.ok(!existsSync(`${file}-wal`));
  const { event: last } = replay(file, "goto end");
  await page.keyboard.press("End");
  await waitForUrlState(page, "event", last.sequence);
  await page.context().close();
  await run.end();
});

await longTest("returns from the tour on Escape", async () => {
  const page = await open();
  const title = await page.title();
  await page.keyboard.press("?");
  await page.click('button:has-text("tour")');
  await page.waitForSelector(".tour");
  assert.notEqual(await page.title(), title);
  await page.keyboard.press("Escape");
  await page.waitForFunction((own) => document.title === own, title);
  assert.equal(await page.locator(".tour").count(), 0);
  await page.context().close();
});

await longTest("shows the tour on the first visit", async () => {
  const tourServer = await view([]);
  const page = await open("", { from: tourServer, toured: false });
  for (let step = 1; step <= 7; ++step) {
    await page.waitForSelector(`.tour :text("${step} of 7")`);
    await page.waitForTimeout(400);
    await page.screenshot({ path: `${folder}/screenshots/tour-${step}.png` });
    if (step === 4) await page.waitForSelector(".chain .row");
    await page.click(".tour .play");
  }
  await page.waitForSelector(".tour", { state: "detached" });
  await page.reload();
  await page.waitForSelector('button:text("Play")');
  assert.equal(await page.locator(".tour").count(), 0);
  await page.context().close();
  await tourServer.end();
});

await longTest("shows a thousand nodes as groups", async () => {
  const many = await view([
    recording("ring1000", "bench/ring1000", ["training.epochs=4"]),
  ]);
  const page = await open("#event=5000", { from: many });
  const groups = page.locator('.legend [type="checkbox"]');
  assert.ok(await groups.isChecked());
  await page.screenshot({ path: `${folder}/screenshots/groups.png` });
  const { x, y, width } = await box(page, ".graph .front");
  for (let down = 5; down < 90; down += 6) {
    await page.mouse.click(x + width / 2, y + down);
  }
  await page.screenshot({ path: `${folder}/screenshots/group.png` });
  await page.fill('[aria-label="Find a node"]', "700");
  await waitForText(page, "Node 700");
  await groups.uncheck();
  await page.screenshot({ path: `${folder}/screenshots/ungrouped.png` });
  await page.context().close();
  await many.end();
});

await longTest("shows the curves of a recording without events", async () => {
  const curves = await view([
    recording("curves", "ideal_ring", ["recording.level=metrics", ...small]),
  ]);
  const page = await open("", { from: curves });
  await waitForText(page, "contains only metrics");
  await page.waitForSelector(".plot svg");
  await page.context().close();
  await curves.end();
});

await test("flags an incomplete run", async () => {
  const page = await open();
  await page.selectOption('[aria-label="Recording"]', "2");
  await page.waitForSelector(':text("Incomplete recording")');
  await page.keyboard.press("End");
  await waitForText(page, "event ");
  await page.context().close();
});

await test("shows the status and warnings of a degraded run", async () => {
  const late = await view([
    recording("late", "ideal_ring", [
      "node=[{id=2, slowdown=100}]",
      "communication.timeout=20ms",
      "communication.max_missed=1",
      ...small,
    ]),
  ]);
  const page = await open("", { from: late });
  await page.click('.run-status:has-text("degraded")');
  await page.waitForSelector('.run-warnings :text("for node 2")');
  await page.keyboard.press("Escape");
  await page.waitForSelector(".run-warnings", { state: "detached" });
  await page.context().close();
  await late.end();
});

await test("shows the time breakdown and the busiest links", async () => {
  const other = await view([
    recording("uplink", "protocols/sync_sgd", [
      "training.epochs=1",
      "data.samples_per_node=160",
      'host=[{nodes=[5], uplink="100Mbit/s"}]',
      "network.latency=2ms",
    ]),
  ]);
  const page = await open("#event=0", { from: other });
  await page.keyboard.press("b");
  await page.waitForSelector(':text("uplink of host 5")');
  // The mean and six nodes.
  assert.equal(await page.locator(".breakdown .part-transfer[title]").count(), 7);
  await page.screenshot({ path: `${folder}/screenshots/breakdown.png` });
  await page.keyboard.press("Escape");
  await page.waitForSelector(".breakdown", { state: "detached" });
  await page.context().close();
  await other.end();
});

await test("reports a corrupt recording", async () => {
  const file = `${folder}/runs/corrupt.caps`;
  copyFileSync(ring, file);
  // Corrupt a database page in the middle of the event table.
  const bytes = readFileSync(file);
  const offsets = [];
  for (
    let i = bytes.indexOf("gradient_ready");
    i >= 0;
    i = bytes.indexOf("gradient_ready", i + 1)
  )
    offsets.push(i);
  const offset = offsets[offsets.length >> 1];
  const out = openSync(file, "r+");
  writeSync(out, Buffer.alloc(64, 0xff), 0, 64, offset - (offset % 4096));
  closeSync(out);
  try {
    const other = await view([file]);
    const page = await (await browser.newContext()).newPage();
    await page.goto(other.address);
    await page.waitForSelector('header :text("corrupt")');
    await other.end();
  } catch (error) {
    assert.equal(error.code, 3, error.stack);
    assert.match(error.message, /corrupt\.caps: corrupt/);
  }
});

const code = await server.end();
if (code !== 0)
  failures.push(`the viewer exited on SIGINT with ${code}: ${server.stderr()}`);
for (const area of ["population", "fork", "live", "report"])
  await import(`./${area}_tests.mjs`);
await finish();
