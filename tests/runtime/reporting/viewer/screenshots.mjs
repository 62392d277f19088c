// Writes the screenshots of the README and the viewer's guide to the given directory.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { launch, program, recording, rest, view } from "./browser.mjs";

const [folder] = rest;
const parent = recording("baseline", "ideal_ring", [
  "training.epochs=6",
  "data.samples_per_node=1600",
  "link.latency=4ms",
]);
const fork = join(parent, "../../higher-lr");
execFileSync(program, [
  ...["fork", parent, "--at", "930", "--set", "optimizer.lr=0.03"],
  ...["--out", fork, "--force", "--quiet"],
]);
const servers = recording("async short", "protocols/async_sgd", [
  "training.epochs=1",
  "data.samples_per_node=3200",
]);
const hierarchy = recording("slow client", "protocols/hierarchical_fedavg", [
  ...["protocol.site_rounds=2", "protocol.local_steps=5", "evaluation.every=1"],
  ...["link.latency=10ms", "node=[{id=7, slowdown=2}]"],
]);
const phones = recording("day", "studies/cross_device/phones", [
  "protocol.deadline=8min",
  "optimizer.lr=0.1",
]);
const browser = await launch();
for (const [name, runs, link, colorScheme, key] of [
  ["hierarchy", [hierarchy], "#event=1380&node=20", "light", ""],
  ["ring3", [fork], "#event=1815&node=1", "light", ""],
  ["population", [phones], "#event=9000", "light", ""],
  ["async", [servers], "#event=300&metric=loss&metric=staleness", "dark", "w"],
]) {
  const server = await view(runs);
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    colorScheme,
  });
  await context.addCookies([
    { name: "caps_toured", value: "yes", domain: "127.0.0.1", path: "/" },
  ]);
  const page = await context.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(server.address + link);
  await page.waitForSelector('aside :text("event ")');
  if (key) await page.keyboard.press(key);
  if (key) await page.waitForSelector(".chain .row");
  else if (name === "population") await page.waitForSelector(".failures li");
  else await page.waitForSelector("td.number");
  await page.waitForLoadState("networkidle");
  await page.screenshot({ path: `${folder}/${name}.png` });
  await server.end();
}
await browser.close();
