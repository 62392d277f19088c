import { render } from "preact";
import {
  request,
  LoadState,
  type Capabilities,
  type Recording,
  type Run,
} from "./api";
import { Header, Legend, PlaybackControls } from "./toolbars";
import { BreakdownDialog } from "./breakdown";
import { Chart } from "./chart";
import { ChartToolbar } from "./chart_toolbar";
import { EventCard } from "./event_card";
import { ForkDialog } from "./fork";
import { Graph } from "./graph";
import { ProgressPoller } from "./progress_poller";
import { HelpDialog } from "./help";
import { installShortcuts } from "./shortcuts";
import { syncUrlState, readUrlState, type UrlState } from "./url_state";
import { reducedMotion, restoreTheme } from "./theme";
import { loadPreference } from "./preferences";
import { NodeCard } from "./node_card";
import { Player } from "./player";
import { Prompt } from "./prompt";
import { initialView, defaultMetric, Store, type State } from "./store";
import { Timeline } from "./timeline";
import { Tour } from "./tour";
import { Cursor } from "./cursor";
import "./page.css";

/** Larger graphs are grouped by default. */
const maxUngroupedNodes = 250;

function initialState(
  run: Run,
  recording: number,
  urlState: UrlState,
): Partial<State> {
  const known = (name: string | undefined) =>
    name !== undefined && run.metrics.includes(name) ? name : undefined;
  const { window, speed } = initialView(run);
  const { from, to } = urlState;
  const hasWindow = from !== undefined && to !== undefined && to > from;
  return {
    recording,
    run,
    following: run.state === LoadState.growing && urlState.event === undefined,
    grouped: run.nodes.length > maxUngroupedNodes,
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
    metric: known(urlState.metric) ?? defaultMetric(run),
    colorMetric: known(urlState.colorMetric) ?? "",
    moment: null,
    error: "",
  };
}

/** Returns the view settings that a fork inherits from its parent. */
function forkUrlState({ window, node, metric, colorMetric }: State): UrlState {
  const [from, to] = window;
  return {
    from,
    to,
    metric,
    colorMetric,
    ...(node === null ? {} : { node }),
  };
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
    hover: null,
    arrows: true,
    edges: "bytes",
    pinned: null,
    help: false,
    breakdown: false,
    forking: false,
    tour: null,
    ...initialState(run, recording, urlState),
  } as State);
  const cursor = new Cursor(store);
  const player = new Player(store, cursor);
  const poller = new ProgressPoller(store, cursor);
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
  // Reopened when the tour ends.
  let recordingBeforeTour: number | null = null;
  const tour = async () => {
    store.set({ help: false, playing: false });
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
    store.set({ tour: null });
    if (recordingBeforeTour !== null) void open(recordingBeforeTour);
    recordingBeforeTour = null;
  };

  const body = document.body;
  document.title = `${run.name} – CaPS`;
  const head = appendElement("top", body);
  const stage = appendElement("stage", body, "main");
  const graph = appendElement("graph", stage);
  const legend = appendElement("legend-container", graph);
  const aside = appendElement("aside", stage, "aside");
  const playback = appendElement("middle", body);
  const chartContainer = appendElement("chart", body);
  const chartToolbar = appendElement("chart-toolbar", chartContainer);
  const plot = appendElement("plot", chartContainer);
  const timeline = appendElement("timeline", body);
  const tip = appendElement("tip", body);
  const dialogs = appendElement("help", body);
  tip.hidden = true;

  let chart: Chart;
  const offerTour = capabilities.tour && loadPreference("toured") === undefined;
  render(
    <Header
      store={store}
      open={(x) => void open(x)}
      tour={offerTour ? () => void tour() : null}
    />,
    head,
  );
  render(<Legend store={store} />, legend);
  render(
    <PlaybackControls store={store} cursor={cursor} player={player} />,
    playback,
  );
  render(
    <ChartToolbar store={store} cursor={cursor} chart={() => chart} />,
    chartToolbar,
  );
  render(
    <>
      <HelpDialog store={store} tour={() => void tour()} />
      <BreakdownDialog store={store} />
      <ForkDialog
        store={store}
        open={async (x, event) => {
          await open(x, forkUrlState(store.state));
          await poller.seekWhenAvailable(event);
        }}
      />
      <Tour store={store} cursor={cursor} player={player} end={endTour} />
    </>,
    dialogs,
  );
  render(
    <>
      <NodeCard store={store} cursor={cursor} />
      <EventCard store={store} cursor={cursor} />
      <Prompt store={store} cursor={cursor} />
    </>,
    aside,
  );
  new Graph(graph, store, cursor, player);
  new Timeline(timeline, tip, store, cursor);
  chart = new Chart(plot, store, cursor);
  installShortcuts(store, cursor, player);
  syncUrlState(store);
  if (run.events === 0) return;
  cursor.refresh();
  // `caps_runtime view` without arguments serves the tour's recording.
  if (run.name === "tour" && loadPreference("toured") === undefined)
    return store.set({ tour: 0 });
  if (urlState.event !== undefined)
    await cursor.go(
      urlState.event < run.first ? "goto start" : `goto ${urlState.event}`,
    );
  // Autoplay unless the URL selects an event.
  else if (!reducedMotion.matches && !store.state.following) player.toggle();
}

start().catch((error: Error) => {
  appendElement("failed", document.body, "p").textContent = error.message;
});
