// Writes the screenshots of runtime/reporting/viewer/README.md to the given directory.
import { launch, recording, rest, view } from "./browser.mjs";

const [folder] = rest;
const short = ["training.epochs=2", "data.samples_per_node=4800"];
const ring = [
  recording("ring3 short", "ring3", short),
  recording("ring3 higher lr", "ring3", [
    "optimizer.lr=0.03",
    "link.latency=4ms",
    ...short,
  ]),
];
const servers = [
  recording("async short", "async_sgd", [
    "training.epochs=1",
    "data.samples_per_node=3200",
  ]),
];
const browser = await launch();
for (const [name, runs, link, colorScheme, key] of [
  ["ring3", ring, "#recording=1&event=1818&node=1", "light", ""],
  ["async", servers, "#event=300", "dark", "w"],
]) {
  const server = await view(runs);
  const context = await browser.newContext({
    viewport: { width: 1200, height: 750 },
    colorScheme,
  });
  await context.addCookies([
    { name: "caps_toured", value: "yes", domain: "127.0.0.1", path: "/" },
  ]);
  const page = await context.newPage();
  await page.goto(server.address + link);
  await page.waitForSelector('aside :text("event ")');
  if (key) await page.keyboard.press(key);
  if (key) await page.waitForSelector(".chain .row");
  else await page.waitForSelector("td.number");
  await page.waitForLoadState("networkidle");
  await page.screenshot({ path: `${folder}/${name}.png` });
  await server.end();
}
await browser.close();
