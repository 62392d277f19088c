// The viewer's entry point: loads the run, creates the store that all panels
// share, and builds the page.

import { render } from "preact";
import {
  request,
  statePrefix,
  LoadState,
  type Capabilities,
  type Recording,
  type Run,
} from "./api";
import { Header, Legend, PlaybackControls } from "./toolbars";
import { BreakdownDialog } from "./breakdown";
import { Charts } from "./chart";
import { followCohort } from "./cohort";
import { EventCard } from "./event_card";
import { ForkDialog } from "./fork";
import { Graph } from "./graph";
import { ProgressPoller } from "./progress_poller";
import { HelpDialog } from "./help";
import { installShortcuts } from "./shortcuts";
import { installSplitter } from "./splitter";
import { syncUrlState, readUrlState, type UrlState } from "./url_state";
import { restoreTheme } from "./theme";
import { loadPreference } from "./preferences";
import { NodeCard } from "./node_card";
import { Player } from "./player";
import { PopulationView } from "./population";
import { Prompt } from "./prompt";
import { isFederated } from "./roles";
import { initialView, defaultMetrics, Store, type State } from "./store";
import { Timeline } from "./timeline";
import { Tour } from "./tour";
import { Cursor } from "./cursor";
import "./page.css";

/** Graphs with more nodes are grouped by default. */
const maxUngroupedNodes = 250;
/** Federated runs with more nodes open in the population view. */
const maxGraphClients = 50;

/** Returns the state for a newly opened recording. Valid settings in the URL
 * override the defaults. */
function initialState(
  run: Run,
  recording: number,
  urlState: UrlState,
): Partial<State> {
  // A fork that has just begun has not reported its parent's metrics yet.
  const isGrowing = run.state === LoadState.growing;
  const known = (name: string | undefined) =>
    isGrowing || run.metrics.includes(name ?? "") ? name : undefined;
  const metrics = [...new Set(urlState.metrics)].filter(
    (metric) => known(metric) || metric.startsWith(statePrefix),
  );
  const { window, speed } = initialView(run);
  const { from, to } = urlState;
  const hasWindow = from !== undefined && to !== undefined && to > from;
  return {
    recording,
    run,
    following: isGrowing && urlState.event === undefined,
    grouped: run.nodes.length > maxUngroupedNodes,
    population: isFederated(run) && run.nodes.length > maxGraphClients,
    cohort: null,
    event: Math.min(
      Math.max(urlState.event ?? 0, run.first - 1),
      run.first + run.events - 1,
    ),
    time: 0,
    playing: false,
    speed,
    window: hasWindow ? [from, to] : window,
    node:
      urlState.node !== undefined &&
      urlState.node >= 0 &&
      urlState.node < run.nodes.length
        ? urlState.node
        : null,
    chain: [],
    metrics: metrics.length > 0 ? metrics : defaultMetrics(run),
    colorMetric: known(urlState.colorMetric) ?? "",
    moment: null,
    error: "",
  };
}

/** Returns the view settings that carry over to another recording. */
function keptView({ window, node, metrics, colorMetric }: State): UrlState {
  const [from, to] = window;
  return {
    from,
    to,
    metrics,
    colorMetric,
    ...(node === null ? {} : { node }),
  };
}

/** Returns the last event that the current recording shares with `other`,
 * because one is a fork of the other or both are forks of one run; else 0. */
function lastSharedEvent({ recordings, recording }: State, other: number) {
  const [own, theirs] = [recordings[recording]?.fork, recordings[other]?.fork];
  if (own?.parent === other) return own.event;
  if (theirs?.parent === recording) return theirs.event;
  const areSiblings = own && own.parent !== null && own.parent === theirs?.parent;
  return areSiblings ? Math.min(own.event, theirs.event) : 0;
}

function appendElement(
  name: string,
  parent: HTMLElement,
  tag = "div",
): HTMLElement {
  const result = document.createElement(tag);
  result.className = name;
  parent.append(result);
  return result;
}

async function start(): Promise<void> {
  restoreTheme();
  const urlState = readUrlState();
  const known = () =>
    request<{ recordings: Recording[]; can: Capabilities }>("recordings", {});
  const { recordings, can: capabilities } = await known();
  const recording = Math.min(
    Math.max(urlState.recording ?? 0, 0),
    recordings.length - 1,
  );
  const run = await request<Run>("run", { recording });
  const store = new Store({
    recordings,
    capabilities,
    revision: 0,
    commands: 0,
    connected: true,
    hover: null,
    arrows: true,
    edges: "bytes",
    pinned: null,
    expanded: false,
    help: false,
    breakdown: false,
    forking: false,
    tour: null,
    ...initialState(run, recording, urlState),
  } as State);
  const cursor = new Cursor(store);
  const player = new Player(store, cursor);
  const poller = new ProgressPoller(store, cursor);
  followCohort(store, cursor);
  // Switching recordings reuses the store and all panels.
  const open = async (next: number, at: UrlState = {}) => {
    try {
      store.set({ playing: false });
      const other = await request<Run>("run", { recording: next });
      store.set({
        recordings: (await known()).recordings,
        ...initialState(other, next, at),
      });
      cursor.refresh();
    } catch (error) {
      cursor.onError(error);
    }
  };
  // Another branch or run opens at the same moment, with the same charts.
  const switchTo = async (next: number) => {
    const { state } = store;
    const isShared = state.event <= lastSharedEvent(state, next);
    await open(next, {
      ...keptView(state),
      ...(isShared ? { event: state.event } : {}),
    });
    if (store.state.recording !== next) return; // it could not be opened
    store.set({ speed: state.speed, following: false });
    if (isShared) store.set({ time: state.time });
    else cursor.scrub(state.time);
  };
  // The tour switches to a demo run, and returns to this recording at its end.
  let recordingBeforeTour: number | null = null;
  const tour = async () => {
    store.set({ help: false, playing: false, expanded: false });
    try {
      const { recording: tourRecording } = await request<{ recording: number }>(
        "tour",
        {},
      );
      recordingBeforeTour = store.state.recording;
      await open(tourRecording);
      store.set({ tour: 0 });
    } catch (error) {
      cursor.onError(error);
    }
  };
  const endTour = () => {
    store.set({ tour: null, playing: false });
    if (recordingBeforeTour !== null) void open(recordingBeforeTour);
    recordingBeforeTour = null;
  };

  // Build the page. The graph and the timeline draw on canvases, and the other
  // panels are Preact components.
  const body = document.body;
  const showTitle = () => {
    document.title = `${store.state.run.name} – CaPS`;
  };
  showTitle();
  store.subscribe(showTitle);
  const head = appendElement("top", body);
  const stage = appendElement("stage", body, "main");
  const network = appendElement("network", stage);
  const legend = appendElement("legend-container", network);
  const graph = appendElement("graph", network);
  const population = appendElement("population", network);
  const chartSplitter = appendElement("splitter", stage);
  const charts = appendElement("charts", stage);
  const aside = appendElement("aside", stage, "aside");
  const timelineSplitter = appendElement("splitter", body);
  // The controls separate the charts' time axis from the timeline's.
  const playback = appendElement("middle", body);
  const timeline = appendElement("timeline", body);
  const tip = appendElement("tip", body);
  const dialogs = appendElement("help", body);
  tip.hidden = true;

  installSplitter(chartSplitter, charts, "width", "--charts-width");
  installSplitter(timelineSplitter, timeline, "height", "--timeline-height");
  const showLayout = () => {
    body.classList.toggle("expanded", store.state.expanded);
    body.classList.toggle("with-population", store.state.population);
  };
  showLayout();
  store.subscribe(showLayout);

  const offerTour = capabilities.tour && loadPreference("toured") === undefined;
  render(
    <Header
      store={store}
      cursor={cursor}
      open={(index) => void switchTo(index)}
      tour={offerTour ? () => void tour() : null}
    />,
    head,
  );
  render(<Legend store={store} />, legend);
  render(<PopulationView store={store} cursor={cursor} />, population);
  render(
    <PlaybackControls store={store} cursor={cursor} player={player} />,
    playback,
  );
  render(<Charts store={store} cursor={cursor} />, charts);
  render(
    <>
      <HelpDialog store={store} tour={() => void tour()} />
      <BreakdownDialog store={store} />
      <ForkDialog
        store={store}
        open={async (fork, event) => {
          const { speed } = store.state;
          await open(fork, keptView(store.state));
          store.set({ speed });
          await poller.seekWhenAvailable(event);
        }}
      />
      <Tour store={store} cursor={cursor} player={player} end={endTour} />
    </>,
    dialogs,
  );
  render(
    <>
      <div class="cards">
        <NodeCard store={store} cursor={cursor} player={player} />
        <EventCard store={store} cursor={cursor} player={player} />
      </div>
      <Prompt store={store} cursor={cursor} switchTo={switchTo} />
    </>,
    aside,
  );
  new Graph(graph, store, cursor, player);
  new Timeline(timeline, tip, store, cursor);
  installShortcuts(store, cursor, player, endTour);
  syncUrlState(store);
  if (run.events === 0) return;
  cursor.refresh();
  // `caps_runtime viewer` without arguments serves the tour's recording.
  if (run.name === "tour" && loadPreference("toured") === undefined)
    return store.set({ tour: 0 });
  if (urlState.event !== undefined)
    await cursor.go(
      urlState.event < run.first ? "goto start" : `goto ${urlState.event}`,
    );
}

start().catch((error: Error) => {
  appendElement("failed", document.body, "p").textContent = error.message;
});
