import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { request, CoalescingClient, type Curves } from "./api";
import { toCsv, smoothed, toSvg } from "./chart_export";
import { currentTheme, onThemeChange } from "./theme";
import type { Store } from "./store";
import { formatNumber, formatTime } from "./format";
import { gutterWidth } from "./lanes";
import type { Cursor } from "./cursor";

/** More curves are drawn as a median with a min-max band. */
const maxCurves = 8;

/** Maximum number of recordings in one chart. */
const maxRecordings = 6;

type Column = (number | null)[];

/** Plots a metric over the whole run and highlights the timeline's window. */
export class Chart {
  #plot: uPlot | null = null;
  /** The plot's serialized configuration; a change recreates the plot. */
  #configKey = "";
  #curves: Curves | null = null;
  /** The same metric in the other recordings. */
  #others: Curves[] = [];
  #client: CoalescingClient<Curves>;
  #windowMarker = document.createElement("div");
  #playhead = document.createElement("div");
  #hover = document.createElement("div");
  #options = { log: false, smooth: false };

  constructor(
    private readonly container: HTMLElement,
    private readonly store: Store,
    private readonly cursor: Cursor,
  ) {
    this.#windowMarker.className = "window";
    this.#playhead.className = "playhead";
    this.#hover.className = "hover";
    this.#client = new CoalescingClient<Curves>(
      "curves",
      (curves) => {
        this.#curves = curves;
        this.#draw();
      },
      (error) => {
        this.#curves = null;
        this.#draw();
        cursor.onError(error);
      },
    );
    new ResizeObserver(() => this.#draw()).observe(container);
    onThemeChange(() => this.#draw());
    store.subscribe((changed) => {
      if (changed.has("run") || changed.has("metric")) this.#fetch();
      else if (changed.has("revision")) this.#fetchOwn();
      if (changed.has("node")) this.#draw();
    });
    store.redraw(["time", "window", "hover", "run"], () =>
      this.#updateMarkers(),
    );
    this.#fetch();
  }

  /** Sets the logarithmic y axis and smoothing. */
  set options(options: { log: boolean; smooth: boolean }) {
    this.#options = options;
    this.#draw();
  }

  get #data(): Curves {
    const none = { low: [], middle: [], high: [] };
    return this.#curves ?? { times: [], curves: [], spread: none };
  }

  csv(): string {
    return toCsv(this.store.state.run, this.#data);
  }

  svg(): string {
    const { run, metric } = this.store.state;
    const { log, smooth } = this.#options;
    const all = this.#data;
    const curves = all.curves.map((x) =>
      smooth ? { ...x, values: smoothed(x.values) } : x,
    );
    return toSvg(run, { ...all, curves }, metric, log);
  }

  get #params(): object {
    const { run, metric } = this.store.state;
    return { metric, from: 0, to: Math.max(run.end, 1), columns: 700 };
  }

  #fetchOwn(): void {
    const { recording, metric } = this.store.state;
    if (metric) this.#client.request({ recording, ...this.#params });
  }

  #fetch(): void {
    this.#fetchOwn();
    if (this.store.state.metric) void this.#fetchOthers(this.#params);
  }

  async #fetchOthers(params: object): Promise<void> {
    const { recording, recordings, metric } = this.store.state;
    this.#others = [];
    for (let i = 0; i < Math.min(recordings.length, maxRecordings); ++i) {
      if (i === recording) continue;
      const other = await request<Curves>("curves", {
        recording: i,
        ...params,
      }).catch(() => null); // not every run has this metric
      const { state } = this.store;
      if (state.recording !== recording || state.metric !== metric) return;
      if (other && other.times.length > 0) this.#others.push(other);
    }
    if (this.#others.length > 0) this.#draw();
  }

  #columns(): { data: Column[]; series: uPlot.Series[]; bands: uPlot.Band[] } {
    const { curves, spread } = this.#curves as Curves;
    const { node, run } = this.store.state;
    const theme = currentTheme();
    const line = (
      label: string,
      stroke: string,
      width: number,
      values: Column,
    ): [Column, uPlot.Series] => [
      this.#options.smooth ? smoothed(values) : values,
      {
        label,
        stroke,
        width,
        spanGaps: true,
        points: { show: values.filter((x) => x !== null).length < 25, size: 5 },
      },
    ];
    const selected = curves.filter((x) => node !== null && x.node === node);
    const all: [Column, uPlot.Series][] = [];
    const bands: uPlot.Band[] = [];
    if (curves.length > maxCurves) {
      for (const [name, values] of [
        ["highest", spread.high],
        ["lowest", spread.low],
      ] as const)
        all.push([
          values,
          {
            label: name,
            stroke: theme.line,
            width: 1,
            spanGaps: true,
            points: { show: false },
          },
        ]);
      bands.push({ series: [1, 2], fill: theme.line });
      all.push(line("median", theme.muted, 1.5, spread.middle));
    } else {
      for (const x of curves.filter((y) => !selected.includes(y)))
        all.push(
          line(
            x.node === null ? "all" : `node ${run.nodes[x.node]?.id}`,
            selected.length ? theme.faint : theme.computing,
            1.25,
            x.values,
          ),
        );
    }
    for (const x of selected)
      all.push(
        line(
          `node ${run.nodes[x.node as number]?.id}`,
          theme.accent,
          2,
          x.values,
        ),
      );
    return { data: all.map((x) => x[0]), series: all.map((x) => x[1]), bands };
  }

  #clear(): void {
    this.#plot?.destroy();
    this.#plot = null;
  }

  #draw(): void {
    if (
      !this.#curves ||
      this.#curves.times.length === 0 ||
      this.container.clientWidth === 0
    ) {
      this.container.dataset.empty = this.store.state.metric
        ? "No data for this metric."
        : "";
      return this.#clear();
    }
    delete this.container.dataset.empty;
    const theme = currentTheme();
    const { data, series, bands } = this.#columns();
    const own = [this.#curves.times, ...data] as uPlot.AlignedData;
    const others = this.#others.map(
      ({ times, spread }) => [times, spread.middle] as uPlot.AlignedData,
    );
    for (const _ of others)
      series.push({
        stroke: theme.muted,
        width: 1.25,
        dash: [5, 4],
        spanGaps: true,
        points: { show: false },
      });
    const all = others.length > 0 ? uPlot.join([own, ...others]) : own;
    const { clientWidth: width, clientHeight: height } = this.container;
    // Reuse the plot if only its data changed, as in a live run.
    const configKey = JSON.stringify([
      width,
      height,
      theme,
      this.#options,
      series,
    ]);
    if (this.#plot && configKey === this.#configKey) {
      this.#plot.setData(all);
      return this.#updateMarkers();
    }
    this.#configKey = configKey;
    this.#clear();
    const axis: uPlot.Axis = {
      stroke: theme.muted,
      font: `11px ${theme.font}`,
      grid: { stroke: theme.line, width: 1 },
      ticks: { show: false },
    };
    this.#plot = new uPlot(
      {
        width,
        height,
        padding: [8, 0, 0, 0],
        legend: { show: false },
        cursor: {
          y: false,
          x: false,
          points: { show: false },
          drag: { setScale: false, x: true, y: false },
        },
        scales: {
          x: { time: false, range: () => [0, this.store.state.run.end] },
          y: { distr: this.#options.log ? 3 : 1 },
        },
        axes: [
          {
            ...axis,
            size: 20,
            gap: 2,
            grid: { show: false },
            values: (_, tick, __, ___, resolution) =>
              tick.map((x) =>
                x > 0.97 * this.store.state.run.end
                  ? ""
                  : formatTime(x, resolution),
              ),
          },
          {
            ...axis,
            size: gutterWidth,
            gap: 10,
            space: 24,
            values: (_, tick) =>
              tick.map((x) => (x === null ? "" : formatNumber(x))),
          },
        ],
        series: [{}, ...series],
        bands,
        hooks: {
          // The plot has no width until it is ready.
          ready: [() => this.#updateMarkers()],
          setSelect: [(plot) => this.#onSelect(plot)],
          setCursor: [(plot) => this.#onHover(plot)],
        },
      },
      all,
      this.container,
    );
    this.#plot.over.append(this.#windowMarker, this.#hover, this.#playhead);
    this.#plot.over.addEventListener("click", (e) => {
      const time = this.#plot?.posToVal(e.offsetX, "x");
      if (time === undefined || e.target !== this.#plot?.over) return;
      this.store.set({ playing: false });
      this.cursor.scrub(time);
      this.cursor.show(time);
    });
    this.#updateMarkers();
  }

  #onSelect(plot: uPlot): void {
    const { left, width } = plot.select;
    if (width < 4) return;
    this.cursor.window([
      plot.posToVal(left, "x"),
      plot.posToVal(left + width, "x"),
    ]);
    plot.setSelect({ left: 0, width: 0, top: 0, height: 0 }, false);
  }

  #onHover(plot: uPlot): void {
    const left = plot.cursor.left ?? -1;
    // uPlot also fires this hook on creation.
    if (left >= 0 || plot.over.matches(":hover"))
      this.store.set({ hover: left < 0 ? null : plot.posToVal(left, "x") });
  }

  #updateMarkers(): void {
    if (!this.#plot) return;
    const { time, window, hover, run } = this.store.state;
    const width = this.#plot.over.clientWidth;
    const x = (tick: number) =>
      (Math.min(Math.max(tick, 0), run.end) / run.end) * width;
    this.#windowMarker.style.left = `${x(window[0])}px`;
    this.#windowMarker.style.width = `${Math.max(2, x(window[1]) - x(window[0]))}px`;
    this.#playhead.style.left = `${x(time)}px`;
    this.#hover.style.left = `${x(hover ?? 0)}px`;
    this.#hover.hidden = hover === null;
  }
}
