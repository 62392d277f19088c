// Tests the population view. The expected counts come from the availability
// trace, and from the counters that the run's server keeps itself.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { folder, recording, view } from "./browser.mjs";
import {
  ask,
  canvasTexts,
  longTest,
  open,
  replay,
  search,
  test,
  waitForText,
  watchTexts,
} from "./harness.mjs";

const clients = 60;
const [second, minute, hour] = [1e9, 60e9, 3600e9];
const offline = 7;
const [delivered, late, dropped, crashed] = [1, 2, 3, 4];

// Each client is online for 10 to 39 minutes of each hour, and has its own speed.
const intervals = Array.from({ length: clients }, (_, i) => {
  const start = (i * 397) % 1200;
  return [start, start + 600 + ((i * 7) % 30) * 60];
});
const isOnline = (client, time) => {
  const [start, end] = intervals[client].map((x) => x * second);
  return time % hour >= start && time % hour < end;
};
const countOffline = (time) =>
  intervals.filter((_, i) => !isOnline(i, time)).length;

function writeTable(name, header, row) {
  const rows = intervals.map((x, i) => `${i},${row(x, i)}\n`);
  writeFileSync(`${folder}/${name}`, `client,${header}\n${rows.join("")}`);
  return `${folder}/${name}`;
}
const trace = writeTable("online.csv", "start,end,period", (x) => `${x},3600`);
const devices = writeTable("devices.csv", "speed", (_, i) => 0.3 + (i % 7) / 4);

const phones = (name, protocol, settings = []) =>
  recording(name, "studies/cross_device/phones", [
    `nodes.count=${clients}`,
    `devices.file=${devices}`,
    `availability.file=${trace}`,
    "availability.start=0",
    "data={name='synthetic', train=1200, test=50}",
    "partition={kind='iid'}",
    "network.uplink=10Mbit/s",
    "network.downlink=20Mbit/s",
    "host=[{nodes=[60], uplink='10Gbit/s', downlink='10Gbit/s'}]",
    "training.duration=2h",
    "evaluation.test_samples=50",
    "communication.timeout=2min",
    `protocol={local_steps=2, ${protocol}}`,
    ...settings,
  ]);
const deadline = () =>
  phones("deadline", "name='fedavg', clients_per_round=8, deadline='5min'");

/** Returns the final value of a counter of protocol.csv, summed over nodes. */
function counter(file, name) {
  const [header, ...rows] = readFileSync(
    `${dirname(file)}/protocol.csv`,
    "utf8",
  )
    .trim()
    .split("\n")
    .map((line) => line.split(","));
  const values = rows
    .filter((row) => row.includes(name))
    .map((row) => [
      row[header.indexOf("node")],
      Number(row[header.indexOf("value")]),
    ]);
  return [...new Map(values).values()].reduce((a, b) => a + b, 0);
}

/** Compares the viewer's counts with the trace and the server's counters. */
async function checkCounts(file) {
  const from = await view([file]);
  const history = await ask(from, "population", {
    from: 0,
    to: 2 * hour,
    columns: 719,
  });
  history.times.forEach((time, i) => {
    const counts = history.counts[i];
    assert.equal(counts[0], countOffline(time), `at ${time}`);
    assert.ok(Math.min(...counts) >= 0, `${counts} at ${time}`);
  });
  for (const state of [1, 2, 3, 4])
    assert.ok(history.counts.some((counts) => counts[state] > 0));
  // The server counts a round's late clients and dropouts only when it ends.
  const { turns, failures } = await ask(from, "cohort", { time: 2 * hour });
  const last = turns.find((turn) => turn.decided === null)?.round;
  const count = (outcome) =>
    failures.filter((x) => x.outcome === outcome && x.round !== last).length;
  await from.end();
  return { count, failures };
}

await test("population: counts late clients and dropouts as the server does", async () => {
  const file = deadline();
  const { count } = await checkCounts(file);
  assert.ok(count(late) > 0 && count(dropped) > 0);
  assert.equal(count(late), counter(file, "late_clients"));
  assert.equal(count(dropped), counter(file, "dropouts"));
});

await test("population: counts stale uploads as late", async () => {
  const file = phones(
    "stale",
    "name='fedbuff', concurrency=8, buffer_size=3, max_staleness=2",
  );
  const { failures } = await checkCounts(file);
  for (const [outcome, name] of [
    [late, "late_clients"],
    [dropped, "dropouts"],
  ]) {
    assert.ok(counter(file, name) > 0);
    assert.equal(
      failures.filter((x) => x.outcome === outcome).length,
      counter(file, name),
    );
  }
});

await longTest("population: counts the dropouts of sites", async () => {
  const file = phones(
    "sites",
    "name='hierarchical_fedavg', sites=3, site_rounds=2, clients_per_round=4",
  );
  const { count, failures } = await checkCounts(file);
  assert.equal(count(late), 0);
  assert.ok(count(dropped) > 0);
  assert.ok(count(dropped) <= counter(file, "dropouts"));
  assert.ok(failures.length >= counter(file, "dropouts"));
});

await longTest("population: counts a crashed client as offline", async () => {
  const file = recording("crashed client", "protocols/fedavg", [
    "data={name='synthetic', train=400, test=50}",
    "partition={kind='iid'}",
    "nodes.count=4",
    "protocol.clients_per_round=4",
    "training.rounds=3",
    "fault=[{node=1, at='25ms'}]",
  ]);
  const from = await view([file]);
  assert.deepEqual(
    (await ask(from, "cohort", { time: 24e6 })).counts,
    [0, 0, 0, 4, 0],
  );
  const { counts, failures } = await ask(from, "cohort", { time: 26e6 });
  assert.deepEqual(counts, [1, 0, 0, 3, 0]);
  assert.deepEqual(
    failures.map((x) => [x.node, x.outcome]),
    [[1, crashed]],
  );
  await from.end();
});

await test("population: shows the round, as the debugger does", async () => {
  const file = deadline();
  const from = await view([file]);
  const { failures } = await ask(from, "cohort", { time: 2 * hour });
  const dropout = failures.findLast(
    (x) => x.outcome === dropped && x.trained === x.end && x.received < x.end,
  );
  // A client stops computing when it goes offline, not when its step ends.
  const before = await ask(from, "lanes", {
    from: dropout.sent,
    to: dropout.decided + 9 * minute,
    columns: 999,
    nodes: [dropout.node],
  });
  assert.equal(
    before.lanes[0].spans.find((x) => x[2] === offline)[0],
    dropout.decided,
  );
  const position = `goto ${dropout.decided}ns`;
  const { nodes, clients: expected } = replay(file, position, "nodes");
  for (const [i, { activity }] of nodes.slice(0, clients).entries())
    assert.equal(
      activity === "offline",
      !isOnline(i, dropout.decided),
      `client ${i}`,
    );

  const page = await open(`#event=0&node=${dropout.node}`, {
    from,
    prepare: watchTexts,
  });
  await search(page, position);
  await waitForText(page, "offline ·");
  await page.waitForFunction(
    (counts) =>
      [...document.querySelectorAll(".counts dd")]
        .map((x) => x.textContent)
        .join() === counts,
    Object.values(expected).join(),
  );
  const { turns, awaited, size, overdue } = await ask(from, "cohort", {
    time: dropout.decided,
  });
  assert.ok(turns.some((turn) => turn.outcome === delivered));
  await page.waitForSelector(
    `.awaited:has-text("waits for ${awaited} of ${size - overdue} clients")`,
  );
  assert.match(
    await page.textContent(".failures li"),
    new RegExp(`^client ${dropout.node}dropped out`),
  );
  const lanes = await canvasTexts(page, ".timeline canvas", "dropped out");
  const named = Object.keys(lanes).flatMap(
    (x) => /^client (\d+)/.exec(x)?.[1] ?? [],
  );
  assert.deepEqual(
    new Set(named.map(Number)),
    new Set(turns.map((x) => x.node)),
  );
  assert.match(await page.textContent(".clock"), /min.* \/ 2 h$/);
  await page.screenshot({ path: `${folder}/screenshots/population.png` });

  // Playback moves the round on, and the graph takes over at the same moment.
  const round = await page.textContent(".awaited b");
  await page.click("button.play");
  await page.waitForFunction(
    (x) => document.querySelector(".awaited b").textContent !== x,
    round,
  );
  await page.click("button.play");
  await page.selectOption('[aria-label="View"]', "graph");
  await page.waitForSelector(".legend .offline");
  await canvasTexts(page, ".graph .front", String(dropout.node));
  await page.screenshot({ path: `${folder}/screenshots/offline.png` });
  await page.context().close();
  await from.end();
});
