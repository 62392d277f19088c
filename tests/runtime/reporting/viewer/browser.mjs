// Helpers that start Chromium and the caps_runtime viewer.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

export const [program, browserPath, sourceDir, ...rest] = process.argv.slice(2);
export const folder = dirname(fileURLToPath(import.meta.url));

export function runArguments(name, scenario, settings) {
  const set = settings.flatMap((x) => ["--set", x]);
  const out = join(folder, "runs", name);
  mkdirSync(dirname(out), { recursive: true });
  return [
    "--scenario",
    join(sourceDir, "scenarios", `${scenario}.toml`),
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
export function recording(name, scenario, settings = [], exitCode = 0) {
  const file = join(folder, "runs", name, "run.caps");
  if (existsSync(file)) return file;
  const run = spawnSync(program, runArguments(name, scenario, settings));
  if (run.status !== exitCode)
    throw new Error(`${name} exited with ${run.status}: ${run.stderr}`);
  return file;
}

/** The recording of a run that is killed after its first epoch. */
export async function killedRecording(name, scenario, settings) {
  const file = join(folder, "runs", name, "run.caps");
  if (existsSync(file)) return file;
  const run = spawn(
    program,
    runArguments(name, scenario, ["training.epochs=100000", ...settings]),
  );
  const log = join(folder, "runs", name, "log.txt");
  const started = () =>
    existsSync(log) && readFileSync(log, "utf8").includes("epoch 2");
  for (const end = Date.now() + 60_000; !started();) {
    if (Date.now() > end || run.exitCode !== null)
      throw new Error(`${name} did not reach epoch 2`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await new Promise(
    (resolve) => run.once("exit", resolve) && run.kill("SIGKILL"),
  );
  return file;
}

/** Starts the viewer; returns its URL and a function that stops it. */
export const view = (args) => serve(["viewer", ...args], 1);

/** Starts a run with a live viewer. */
export const live = (name, scenario, settings) =>
  serve([...runArguments(name, scenario, settings), "--viewer"], 2);

/** Starts a server that exits cleanly after the given number of signals. */
async function serve(args, signals) {
  // Runs started from the viewer also write to this directory.
  const server = spawn(program, args, { cwd: folder });
  const kill = () => server.kill("SIGKILL"); // if a test failed
  process.once("exit", kill);
  server.once("exit", () => process.off("exit", kill));
  let stderr = "";
  server.stderr.on("data", (text) => (stderr += text));
  const address = await new Promise((resolve, reject) => {
    let stdout = "";
    server.stdout.on("data", (text) => {
      stdout += text;
      const found = /^http:\S+$/m.exec(stdout);
      if (found) resolve(found[0]);
    });
    server.once("close", (code) =>
      reject(Object.assign(new Error(stderr), { code })),
    );
  });
  // The first signal stops the run, and the second the viewer.
  const end = () =>
    new Promise((resolve) => {
      const interrupt = () => signals-- > 0 && server.kill("SIGINT");
      const timer = setInterval(interrupt, 1000);
      server.once("exit", (code, signal) => {
        clearInterval(timer);
        resolve(code ?? signal);
      });
      interrupt();
    });
  return { address, end, pid: server.pid, stderr: () => stderr };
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
    executablePath: browserPath,
    headless: true,
    chromiumSandbox: process.getuid() !== 0,
    args,
  });
}
