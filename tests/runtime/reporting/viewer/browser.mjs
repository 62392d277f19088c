// Helpers that start Chromium and the caps_runtime viewer.
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

export const [program, browser_path, tree, ...rest] = process.argv.slice(2);
export const folder = dirname(fileURLToPath(import.meta.url));

function arguments_of(name, scenario, settings) {
  const set = settings.flatMap((x) => ["--set", x]);
  const out = join(folder, "runs", name);
  mkdirSync(dirname(out), { recursive: true });
  return [
    "--scenario",
    join(tree, "scenarios", `${scenario}.toml`),
    "--quiet",
    "--threads",
    "1",
    "--force",
    "--out",
    out,
    ...set,
  ];
}

/** Returns the recording of a run, creating it on first use. */
export function recording(name, scenario, settings = []) {
  const file = join(folder, "runs", name, "run.caps");
  if (!existsSync(file))
    execFileSync(program, arguments_of(name, scenario, settings));
  return file;
}

/** The recording of a run that is killed after its first epoch. */
export async function cut_off(name, scenario, settings) {
  const file = join(folder, "runs", name, "run.caps");
  if (existsSync(file)) return file;
  const run = spawn(
    program,
    arguments_of(name, scenario, ["training.epochs=100000", ...settings]),
  );
  const log = join(folder, "runs", name, "log.txt");
  const begun = () =>
    existsSync(log) && readFileSync(log, "utf8").includes("epoch 2");
  for (const end = Date.now() + 60_000; !begun();) {
    if (Date.now() > end || run.exitCode !== null)
      throw new Error(`${name} does not run`);
    await new Promise((done) => setTimeout(done, 20));
  }
  await new Promise((done) => run.once("exit", done) && run.kill("SIGKILL"));
  return file;
}

/** Starts the viewer; returns its URL and a function that stops it. */
export const view = (recordings) => serve(["view", ...recordings], 1);

/** Starts a run with a live viewer. */
export const live = (name, scenario, settings) =>
  serve([...arguments_of(name, scenario, settings), "--view"], 2);

/** Starts a server that exits cleanly after the given number of signals. */
async function serve(all, signals) {
  // Runs started from the viewer also write to this directory.
  const server = spawn(program, all, { cwd: folder });
  process.once("exit", () => server.kill("SIGKILL")); // if a test failed
  let told = "";
  server.stderr.on("data", (text) => (told += text));
  const address = await new Promise((done, fail) => {
    let said = "";
    server.stdout.on("data", (text) => {
      said += text;
      const found = /^http:\S+$/m.exec(said);
      if (found) done(found[0]);
    });
    server.once("close", (code) =>
      fail(Object.assign(new Error(told), { code })),
    );
  });
  // The first signal stops the run, and the second the viewer.
  const end = () =>
    new Promise((done) => {
      const interrupt = () => signals-- > 0 && server.kill("SIGINT");
      const again = setInterval(interrupt, 1000);
      server.once("exit", (code, signal) => {
        clearInterval(again);
        done(code ?? signal);
      });
      interrupt();
    });
  return { address, end, pid: server.pid, told: () => told };
}

export function launch() {
  const args = [
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
  ];
  return chromium.launch({
    executablePath: browser_path,
    headless: true,
    chromiumSandbox: process.getuid() !== 0,
    args,
  });
}
