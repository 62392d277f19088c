import { render } from "preact";
import { ask, Progress, type Abilities, type Recording, type Run } from "./api";
import { Header, Legend, Transport } from "./bars";
import { Curve } from "./curve";
import { CurveBar } from "./curve_bar";
import { EventCard } from "./event_card";
import { Fork } from "./fork";
import { Graph } from "./graph";
import { Follower } from "./growth";
import { Help } from "./help";
import { listenToKeys } from "./keys";
import { keepLink, readLink, type Link } from "./link";
import { calm, rememberTheme } from "./look";
import { recall } from "./memory";
import { NodeCard } from "./node_card";
import { Player } from "./player";
import { Prompt } from "./prompt";
import { first_look, first_metric, Store, type State } from "./store";
import { Timeline } from "./timeline";
import { Tour } from "./tour";
import { Walk } from "./walk";
import "./page.css";

/** More nodes than these are groups at first. */
const nodes_apart = 250;

function beginning(run: Run, recording: number, link: Link): Partial<State> {
  const known = (name: string | undefined) =>
    name !== undefined && run.metrics.includes(name) ? name : undefined;
  const { window, speed } = first_look(run);
  const { from, to } = link;
  const seen = from !== undefined && to !== undefined && to > from;
  return {
    recording,
    run,
    following: run.state === Progress.growing && link.event === undefined,
    grouped: run.nodes.length > nodes_apart,
    event: Math.min(
      Math.max(link.event ?? 0, run.first - 1),
      run.first + run.events - 1,
    ),
    time: 0,
    playing: false,
    speed,
    window: seen ? [from, to] : window,
    node:
      link.node !== undefined && link.node >= 0 && link.node < run.nodes.length
        ? link.node
        : null,
    chain: [],
    metric: known(link.metric) ?? first_metric(run),
    colour: known(link.colour) ?? "",
    moment: null,
    problem: "",
  };
}

/** Where a fork is looked at: as the run before it was, but on the way on. */
function forked({ window, node, metric, colour }: State): Link {
  const [from, to] = window;
  return {
    from,
    to,
    metric,
    colour,
    ...(node === null ? {} : { node }),
  };
}

function place(name: string, parent: HTMLElement, kind = "div"): HTMLElement {
  const result = document.createElement(kind);
  result.className = name;
  parent.append(result);
  return result;
}

async function start(): Promise<void> {
  rememberTheme();
  const link = readLink();
  const known = () =>
    ask<{ recordings: Recording[]; can: Abilities }>("recordings", {});
  const { recordings, can } = await known();
  const recording = Math.min(
    Math.max(link.recording ?? 0, 0),
    recordings.length - 1,
  );
  const run = await ask<Run>("run", { recording });
  const store = new Store({
    recordings,
    can,
    grown: 0,
    hover: null,
    arrows: true,
    edges: "bytes",
    pinned: null,
    help: false,
    forking: false,
    tour: null,
    ...beginning(run, recording, link),
  } as State);
  const walk = new Walk(store);
  const player = new Player(store, walk);
  const follower = new Follower(store, walk);
  const open = async (next: number, at: Link = {}) => {
    try {
      store.set({ playing: false });
      const other = await ask<Run>("run", { recording: next });
      store.set({
        recordings: (await known()).recordings,
        ...beginning(other, next, at),
      });
      walk.look();
    } catch (problem) {
      walk.fail(problem);
    }
  };
  // Where the tour was begun, to come back there.
  let before: number | null = null;
  const tour = async () => {
    store.set({ help: false, playing: false });
    try {
      const { recording: there } = await ask<{ recording: number }>("tour", {});
      before = store.state.recording;
      await open(there);
      store.set({ tour: 0 });
    } catch (problem) {
      walk.fail(problem);
    }
  };
  const leave = () => {
    store.set({ tour: null });
    if (before !== null) void open(before);
    before = null;
  };

  const body = document.body;
  document.title = `${run.name} – CaPS`;
  const head = place("top", body);
  const stage = place("stage", body, "main");
  const graph = place("graph", stage);
  const legend = place("keys-of-colours", graph);
  const aside = place("aside", stage, "aside");
  const transport = place("middle", body);
  const curve_place = place("curve", body);
  const curve_bar = place("curve-bar", curve_place);
  const plot = place("plot", curve_place);
  const timeline = place("timeline", body);
  const tip = place("tip", body);
  const veil = place("help", body);
  tip.hidden = true;

  let curve: Curve;
  const invite = can.tour && recall("toured") === undefined;
  render(
    <Header
      store={store}
      open={(x) => void open(x)}
      tour={invite ? () => void tour() : null}
    />,
    head,
  );
  render(<Legend store={store} />, legend);
  render(<Transport store={store} walk={walk} player={player} />, transport);
  render(<CurveBar store={store} walk={walk} curve={() => curve} />, curve_bar);
  render(
    <>
      <Help store={store} tour={() => void tour()} />
      <Fork
        store={store}
        open={async (x, event) => {
          await open(x, forked(store.state));
          await follower.arrive(event);
        }}
      />
      <Tour store={store} walk={walk} player={player} end={leave} />
    </>,
    veil,
  );
  render(
    <>
      <NodeCard store={store} walk={walk} />
      <EventCard store={store} walk={walk} />
      <Prompt store={store} walk={walk} />
    </>,
    aside,
  );
  new Graph(graph, store, walk, player);
  new Timeline(timeline, tip, store, walk);
  curve = new Curve(plot, store, walk);
  listenToKeys(store, walk, player);
  keepLink(store);
  if (run.events === 0) return;
  walk.look();
  // The program shows this one if it is given none.
  if (run.name === "tour" && recall("toured") === undefined)
    return store.set({ tour: 0 });
  if (link.event !== undefined)
    await walk.go(link.event < run.first ? "goto start" : `goto ${link.event}`);
  // One sees at once what it is about.
  else if (!calm.matches && !store.state.following) player.toggle();
}

start().catch((problem: Error) => {
  place("failed", document.body, "p").textContent = problem.message;
});
