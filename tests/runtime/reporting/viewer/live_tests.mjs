// Tests the viewer on runs in progress: killed ones, those with several
// processes, and cluster runs.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { folder, live, program, runArguments, view } from "./browser.mjs";
import {
  longTest,
  open,
  replay,
  test,
  waitForText,
  waitForUrlState,
} from "./harness.mjs";

/** A run that lasts until it is stopped, and mostly sleeps. */
const endless = [
  "data={name='synthetic', train=300, test=50}",
  "model={name='logistic'}",
  "training.epochs=100000",
  "clock.kind=real",
  "compute.delay=50ms",
];

/** Starts the program. Returns a function that ends it with a signal. */
function start(args) {
  const child = spawn(program, args, { stdio: "ignore" });
  const exit = once(child, "exit");
  process.once("exit", () => child.kill("SIGKILL")); // if a test failed
  return (signal) => {
    child.kill(signal);
    return exit;
  };
}

function startRun(name, ...options) {
  rmSync(`${folder}/runs/${name}`, { recursive: true, force: true });
  return start([...runArguments(name, "ideal_ring", endless), ...options]);
}

const waitForEnd = (page) =>
  page.waitForSelector(".live", { state: "detached", timeout: 60_000 });

await test("live: stops being live when the run is killed", async () => {
  // A viewer of its own outlives the run, and one that the run starts does not.
  const stop = startRun("killed");
  const own = await view(["--live", `${folder}/runs/killed`]);
  const attached = await live("killed too", "ideal_ring", endless);
  for (const [from, kill, status] of [
    [own, () => stop("SIGKILL"), "Incomplete recording"],
    [attached, () => process.kill(attached.pid, "SIGKILL"), "Cannot reach"],
  ]) {
    const page = await open("", { from });
    await page.waitForSelector(".live");
    await kill();
    await waitForEnd(page);
    await page.waitForSelector(`header :text("${status}")`);
    await page.context().close();
  }
  await own.end();
});

await longTest(
  "live: follows a run of several processes to its merged events",
  async () => {
    const stop = startRun("processes", "--processes", "2");
    const from = await view(["--live", `${folder}/runs/processes`]);
    const page = await open("", { from });
    await page.waitForSelector(".live");
    await page.waitForSelector(".plot .line", { state: "attached" });
    await waitForText(page, "No events yet");
    await stop("SIGINT");
    await waitForEnd(page);
    await page.keyboard.press("End");
    const { position } = replay(`${folder}/runs/processes`, "goto end");
    await waitForUrlState(page, "event", position);
    await page.context().close();
    await from.end();
  },
);

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

await longTest("live: follows the head of a cluster", async () => {
  const site = `${folder}/runs/site`;
  rmSync(site, { recursive: true, force: true });
  mkdirSync(site);
  const caps = (...args) => execFileSync(program, args, { cwd: site, stdio: "pipe" });
  caps("cluster", "init", "cluster", "--name", "head");
  writeFileSync(
    `${site}/token`,
    caps("cluster", "add", "b", "--identity", "cluster"),
    { mode: 0o600 },
  );
  const head = `127.0.0.1:${await freePort()}`;
  writeFileSync(
    `${site}/hosts.toml`,
    `listen = "${head}"\n[[host]]\nname = "b"\n`,
  );
  const stop = startRun("cluster", "--hosts", `${site}/hosts.toml`);
  const leave = start([
    "join",
    head,
    "--token-file",
    `${site}/token`,
    "--identity",
    `${site}/b`,
    "--once",
  ]);
  // The run's recording shows that the head listens.
  const local = await view(["--live", `${folder}/runs/cluster`]);
  await local.end();
  const from = await view(["--live", head, "--identity", `${site}/cluster`]);
  const page = await open("", { from });
  await page.waitForSelector('header :text("3 nodes")');
  await page.waitForSelector(".live");
  await page.waitForFunction(() => {
    const chart = document.querySelector('[aria-label="train_loss"]');
    const lines = [...(chart?.querySelectorAll(".line") ?? [])];
    return lines.length === 3 && lines.every((x) => x.getBBox().height > 0);
  });
  await stop("SIGINT");
  await waitForEnd(page);
  assert.match(
    await page.textContent("header .status"),
    /has ended|lost contact/,
  );
  await leave("SIGINT");
  await page.context().close();
  await from.end();
});
