// Measures the overhead of the live viewer, in training steps per second:
// alone, with a client that sends the viewer's requests, and with a browser that
// uses the same cores.
import { readFileSync } from "node:fs";
import { folder, launch, live } from "./browser.mjs";

const rounds = 3;
const settings = ["training.epochs=6"];
const wait = (time) => new Promise((done) => setTimeout(done, time));
const has_ended = (run) => run.told().includes("viewer keeps running");

async function asks(run) {
  const [, server, token] = /^(.*)\/\?token=(.*)$/.exec(run.address);
  const ask = async (view, question) => {
    const answer = await fetch(`${server}/api/1/${view}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(question),
    });
    return answer.json();
  };
  while (!has_ended(run)) {
    const { end } = await ask("growth", {});
    const part = { from: Math.max(0, end - 1e8), to: end + 1 };
    await ask("moment", { time: end });
    await ask("lanes", { ...part, count: 3, columns: 580 });
    await ask("traffic", { ...part, limit: 4000 });
    await ask("curves", { metric: "loss", from: 0, to: end + 1, columns: 700 });
    await wait(600);
  }
}

const browser = await launch();
async function sees(run) {
  const page = await browser.newPage();
  await page.goto(run.address);
  while (!has_ended(run)) await wait(50);
  await page.close();
}

async function nothing(run) {
  while (!has_ended(run)) await wait(50);
}

const rates = { alone: [], asked: [], seen: [] };
for (let i = 0; i < rounds; ++i)
  for (const [name, look] of [
    ["alone", nothing],
    ["asked", asks],
    ["seen", sees],
  ]) {
    const run = await live(name, "ring3", settings);
    await look(run);
    const told = readFileSync(`${folder}/runs/${name}/summary.json`, "utf8");
    rates[name].push(JSON.parse(told).steps_per_second);
    await run.end();
  }
const middle = (all) => all.sort((a, b) => a - b)[all.length >> 1];
const alone = middle(rates.alone);
for (const [name, all] of Object.entries(rates))
  console.log(
    `${name}: ${middle(all).toFixed(1)} steps a second, ${((100 * middle(all)) / alone).toFixed(1)} %`,
  );
await browser.close();
