// The browser, and the helpers that all browser tests share. A script's first
// argument, if any, is a pattern that selects tests by name.
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { folder, launch, program, recording, rest } from "./browser.mjs";

mkdirSync(`${folder}/screenshots`, { recursive: true });
export const browser = await launch();
export const failures = [];
let passed = 0;
const selected = new RegExp(rest[0] ?? "");

export const smallTestSet = "evaluation.test_samples=200";

/** Waits for the reply to the next `goto`. Until then, the page ignores keys
 * and buttons that navigate. */
export const waitForSeek = (page) =>
  page.waitForEvent("requestfinished", {
    predicate: (x) => (x.postData() ?? "").includes('"goto '),
    timeout: 60_000,
  });

/** Opens a page of the viewer `from`. */
export async function open(
  urlState = "#event=0",
  { from, toured = true, prepare, ...options },
) {
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    ...options,
  });
  if (toured)
    await context.addCookies([
      { name: "caps_toured", value: "yes", domain: "127.0.0.1", path: "/" },
    ]);
  const page = await context.newPage();
  page.setDefaultTimeout(20_000);
  // The browser logs rejected conditions as HTTP 400 errors, and also the
  // requests to a server that a test has stopped.
  page.on(
    "console",
    (x) =>
      x.type() === "error" &&
      !/status of 400|net::ERR_(CONNECTION|EMPTY)/.test(x.text()) &&
      failures.push(x.text()),
  );
  page.on("pageerror", (x) => failures.push(String(x)));
  page.on(
    "request",
    (x) =>
      /^(http:\/\/127\.0\.0\.1:|data:|blob:)/.test(x.url()) ||
      failures.push(`external request: ${x.url()}`),
  );
  if (prepare) await page.addInitScript(prepare);
  await Promise.all([
    urlState.includes("event=") && waitForSeek(page),
    page.goto(from.address + urlState),
  ]);
  await page.waitForSelector(".timeline canvas");
  return page;
}

export async function test(name, body) {
  if (!selected.test(name)) return;
  try {
    await body();
    ++passed;
    console.log(`ok: ${name}`);
  } catch (error) {
    failures.push(`${name}: ${error.stack}`);
    console.log(`failed: ${name}: ${error.message}`);
  }
}

/** A test that runs only if CAPS_LONG_TESTS is set. */
export const longTest = process.env.CAPS_LONG_TESTS ? test : () => {};

/** Runs debugger commands in the CLI and returns the last result. */
export const replay = (file, ...lines) =>
  JSON.parse(
    execFileSync(program, [
      "replay",
      file,
      "--json",
      ...lines.flatMap((x) => ["--command", x]),
    ])
      .toString()
      .trim()
      .split("\n")
      .at(-1),
  );

export const waitForText = (page, text) =>
  page.waitForSelector(`aside :text("${text}")`);
export const urlState = (page) =>
  page.evaluate(() =>
    Object.fromEntries(new URLSearchParams(location.hash.slice(1))),
  );
/** Waits until a parameter of the URL fragment has the given value. */
export const waitForUrlState = (page, name, value) =>
  page.waitForFunction(
    ([key, x]) => new URLSearchParams(location.hash.slice(1)).get(key) === x,
    [name, String(value)],
  );
export const box = async (page, selector) =>
  page.locator(selector).boundingBox();

export const search = async (page, line) => {
  await page.fill("#prompt", line);
  await page.keyboard.press("Enter");
};
export const axisLabels = async (page, metric, axis) => {
  const labels = page.locator(`.chart[aria-label="${metric}"] .${axis} text`);
  await labels.first().waitFor();
  return labels.allTextContents();
};

/** Keeps the position of each text in the last frame of each canvas. */
export function watchTexts() {
  const context = CanvasRenderingContext2D.prototype;
  const { clearRect, fillText } = context;
  context.clearRect = function (...args) {
    this.canvas.texts = {};
    clearRect.apply(this, args);
  };
  context.fillText = function (text, x, y, ...args) {
    this.canvas.texts[text] = { x, y };
    fillText.call(this, text, x, y, ...args);
  };
}

/** Returns the result of `watchTexts` once a canvas shows `text`. */
export async function canvasTexts(page, selector, text) {
  const found = await page.waitForFunction(
    ([canvas, x]) => {
      const { texts } = document.querySelector(canvas);
      return texts?.[x] && texts;
    },
    [selector, text],
  );
  return found.jsonValue();
}

export async function ask({ address }, endpoint, parameters) {
  const { origin, searchParams } = new URL(address);
  const response = await fetch(`${origin}/api/1/${endpoint}`, {
    method: "POST",
    headers: { authorization: `Bearer ${searchParams.get("token")}` },
    body: JSON.stringify(parameters),
  });
  return response.json();
}

/** Six asynchronous peers, of which node 2 is five times slower. */
export function stragglerRecording(name, settings = []) {
  return recording(name, "ideal_ring", [
    "nodes.count=6",
    "node=[{id=2, slowdown=5}]",
    "link.latency=20ms",
    "protocol.name=pdmm_sgd",
    "communication.mode=async",
    smallTestSet,
    'model={name="logistic"}',
    "training.duration=1s",
    "optimizer.lr=0.01",
    'data={name="synthetic", samples_per_node=640}',
    ...settings,
  ]);
}

/** Prints the results, and exits. */
export async function finish() {
  await browser.close();
  for (const x of failures) console.log(x);
  console.log(`${passed} passed, ${failures.length} failed`);
  process.exit(failures.length === 0 ? 0 : 1);
}
