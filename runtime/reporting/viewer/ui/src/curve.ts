import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { ask, Asker, type Curves } from "./api";
import { csvOf, smoothed, svgOf } from "./curve_files";
import { colours, onTheme } from "./look";
import type { Store } from "./store";
import { numberText, timeText } from "./text";
import { gutter } from "./lanes";
import type { Walk } from "./walk";

/** More nodes than these are one band, not as many curves. */
const curves_most = 8;

/** Recordings whose curves are drawn together. */
const recordings_most = 6;

type Column = (number | null)[];

/** A metric over the whole run, in which the timeline's part is marked. */
export class Curve {
  #plot: uPlot | null = null;
  /** What it was made for, but for its values. */
  #made = "";
  #curves: Curves | null = null;
  /** The same of the other recordings. */
  #others: Curves[] = [];
  #asker: Asker<Curves>;
  #part = document.createElement("div");
  #head = document.createElement("div");
  #hover = document.createElement("div");
  #look = { log: false, smooth: false };

  constructor(
    private readonly place: HTMLElement,
    private readonly store: Store,
    private readonly walk: Walk,
  ) {
    this.#part.className = "part";
    this.#head.className = "head";
    this.#hover.className = "hover";
    this.#asker = new Asker<Curves>(
      "curves",
      (curves) => {
        this.#curves = curves;
        this.#draw();
      },
      (problem) => {
        this.#curves = null;
        this.#draw();
        walk.fail(problem);
      },
    );
    new ResizeObserver(() => this.#draw()).observe(place);
    onTheme(() => this.#draw());
    store.listen((changed) => {
      if (changed.has("run") || changed.has("metric")) this.#fetch();
      else if (changed.has("grown")) this.#fetchOwn();
      if (changed.has("node")) this.#draw();
    });
    store.redraw(["time", "window", "hover", "run"], () => this.#marks());
    this.#fetch();
  }

  /** Whether the axis of values is logarithmic, and noise left out. */
  set look(look: { log: boolean; smooth: boolean }) {
    this.#look = look;
    this.#draw();
  }

  get #all(): Curves {
    const none = { low: [], middle: [], high: [] };
    return this.#curves ?? { times: [], curves: [], spread: none };
  }

  csv(): string {
    return csvOf(this.store.state.run, this.#all);
  }

  svg(): string {
    const { run, metric } = this.store.state;
    const { log, smooth } = this.#look;
    const all = this.#all;
    const curves = all.curves.map((x) =>
      smooth ? { ...x, values: smoothed(x.values) } : x,
    );
    return svgOf(run, { ...all, curves }, metric, log);
  }

  get #question(): object {
    const { run, metric } = this.store.state;
    return { metric, from: 0, to: Math.max(run.end, 1), columns: 700 };
  }

  #fetchOwn(): void {
    const { recording, metric } = this.store.state;
    if (metric) this.#asker.ask({ recording, ...this.#question });
  }

  #fetch(): void {
    this.#fetchOwn();
    if (this.store.state.metric) void this.#compare(this.#question);
  }

  async #compare(question: object): Promise<void> {
    const { recording, recordings, metric } = this.store.state;
    this.#others = [];
    for (let i = 0; i < Math.min(recordings.length, recordings_most); ++i) {
      if (i === recording) continue;
      const other = await ask<Curves>("curves", {
        recording: i,
        ...question,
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
    const look = colours();
    const line = (
      label: string,
      stroke: string,
      width: number,
      values: Column,
    ): [Column, uPlot.Series] => [
      this.#look.smooth ? smoothed(values) : values,
      {
        label,
        stroke,
        width,
        spanGaps: true,
        points: { show: values.filter((x) => x !== null).length < 25, size: 5 },
      },
    ];
    const chosen = curves.filter((x) => node !== null && x.node === node);
    const all: [Column, uPlot.Series][] = [];
    const bands: uPlot.Band[] = [];
    if (curves.length > curves_most) {
      for (const [name, values] of [
        ["highest", spread.high],
        ["lowest", spread.low],
      ] as const)
        all.push([
          values,
          {
            label: name,
            stroke: look.line,
            width: 1,
            spanGaps: true,
            points: { show: false },
          },
        ]);
      bands.push({ series: [1, 2], fill: look.line });
      all.push(line("median", look.quiet, 1.5, spread.middle));
    } else {
      for (const x of curves.filter((y) => !chosen.includes(y)))
        all.push(
          line(
            x.node === null ? "all" : `node ${run.nodes[x.node]?.id}`,
            chosen.length ? look.faint : look.computing,
            1.25,
            x.values,
          ),
        );
    }
    for (const x of chosen)
      all.push(
        line(
          `node ${run.nodes[x.node as number]?.id}`,
          look.accent,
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
      this.place.clientWidth === 0
    ) {
      this.place.dataset.empty = this.store.state.metric
        ? "Nothing was recorded of this."
        : "";
      return this.#clear();
    }
    delete this.place.dataset.empty;
    const look = colours();
    const { data, series, bands } = this.#columns();
    const own = [this.#curves.times, ...data] as uPlot.AlignedData;
    const others = this.#others.map(
      ({ times, spread }) => [times, spread.middle] as uPlot.AlignedData,
    );
    for (const _ of others)
      series.push({
        stroke: look.quiet,
        width: 1.25,
        dash: [5, 4],
        spanGaps: true,
        points: { show: false },
      });
    const all = others.length > 0 ? uPlot.join([own, ...others]) : own;
    const { clientWidth: width, clientHeight: height } = this.place;
    // While a run goes on, only its values are new.
    const made = JSON.stringify([width, height, look, this.#look, series]);
    if (this.#plot && made === this.#made) {
      this.#plot.setData(all);
      return this.#marks();
    }
    this.#made = made;
    this.#clear();
    const axis: uPlot.Axis = {
      stroke: look.quiet,
      font: `11px ${look.font}`,
      grid: { stroke: look.line, width: 1 },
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
          y: { distr: this.#look.log ? 3 : 1 },
        },
        axes: [
          {
            ...axis,
            size: 20,
            gap: 2,
            grid: { show: false },
            values: (_, at, __, ___, grain) =>
              at.map((x) =>
                x > 0.97 * this.store.state.run.end ? "" : timeText(x, grain),
              ),
          },
          {
            ...axis,
            size: gutter,
            gap: 10,
            space: 24,
            values: (_, at) => at.map((x) => (x === null ? "" : numberText(x))),
          },
        ],
        series: [{}, ...series],
        bands,
        hooks: {
          // Only then it has a width.
          ready: [() => this.#marks()],
          setSelect: [(plot) => this.#brushed(plot)],
          setCursor: [(plot) => this.#pointed(plot)],
        },
      },
      all,
      this.place,
    );
    this.#plot.over.append(this.#part, this.#hover, this.#head);
    this.#plot.over.addEventListener("click", (e) => {
      const time = this.#plot?.posToVal(e.offsetX, "x");
      if (time === undefined || e.target !== this.#plot?.over) return;
      this.store.set({ playing: false });
      this.walk.scrub(time);
      this.walk.show(time);
    });
    this.#marks();
  }

  #brushed(plot: uPlot): void {
    const { left, width } = plot.select;
    if (width < 4) return;
    this.walk.window([
      plot.posToVal(left, "x"),
      plot.posToVal(left + width, "x"),
    ]);
    plot.setSelect({ left: 0, width: 0, top: 0, height: 0 }, false);
  }

  #pointed(plot: uPlot): void {
    const left = plot.cursor.left ?? -1;
    // The plot moves its cursor when it is made, too.
    if (left >= 0 || plot.over.matches(":hover"))
      this.store.set({ hover: left < 0 ? null : plot.posToVal(left, "x") });
  }

  #marks(): void {
    if (!this.#plot) return;
    const { time, window, hover, run } = this.store.state;
    const full = this.#plot.over.clientWidth;
    const x = (at: number) =>
      (Math.min(Math.max(at, 0), run.end) / run.end) * full;
    this.#part.style.left = `${x(window[0])}px`;
    this.#part.style.width = `${Math.max(2, x(window[1]) - x(window[0]))}px`;
    this.#head.style.left = `${x(time)}px`;
    this.#hover.style.left = `${x(hover ?? 0)}px`;
    this.#hover.hidden = hover === null;
  }
}
