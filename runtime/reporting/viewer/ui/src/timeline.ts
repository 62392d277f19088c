// The timeline panel: fetches the visible time range, and handles seeking,
// zooming and tooltips. lanes.ts draws its contents. A `TrafficEvent` is
// [number, kind, source, node, begin, end, cause]. `Traffic.whole` is false if
// the range has so many events that the server sent only a sample.

import {
  CoalescingClient,
  type Lanes,
  type TrafficEvent,
  type Traffic,
  type Turn,
} from "./api";
import { CanvasLayer } from "./canvas_layer";
import { describeTurn, drawTurns, withoutWork } from "./cohort_lanes";
import {
  drawBars,
  drawChain,
  drawNames,
  drawTraffic,
  drawRuler,
  drawWaitLabels,
  gutterWidth,
  labelBottom,
  rulerHeight,
  type LaneGeometry,
} from "./lanes";
import { currentTheme } from "./theme";
import type { State, Store } from "./store";
import { describeActivity, formatTime, humanize, nodeName } from "./format";
import { laneOrder } from "./roles";
import type { Cursor } from "./cursor";

const minLaneHeight = 13;
/** Must match the height of `.timeline` in page.css. */
const maxLaneHeight = 32;
/** Maximum number of events drawn individually. */
const maxEvents = 4000;
const hitRadius = 6;

/** Shows activity and incoming messages in one lane per node. */
export class Timeline {
  #layer: CanvasLayer;
  #lanes: Lanes | null = null;
  #traffic: Traffic | null = null;
  #laneClient: CoalescingClient<Lanes>;
  #trafficClient: CoalescingClient<Traffic>;
  #pointer: { x: number; y: number } | null = null;
  /** The canvas draws only the visible lanes. This empty element has the height
   * of the others, so that the container gets a scroll bar. */
  #spacer: HTMLElement;
  /** The node of each lane, and its inverse. */
  #order: number[] = [];
  #laneOf = new Map<number, number>();

  constructor(
    private readonly container: HTMLElement,
    private readonly tip: HTMLElement,
    private readonly store: Store,
    private readonly cursor: Cursor,
  ) {
    this.#spacer = document.createElement("div");
    this.#spacer.className = "spacer";
    const scheduleDraw = store.redraw(
      [
        ...["run", "revision", "event", "time", "window", "node"],
        ...["chain", "hover", "arrows", "cohort", "population"],
      ] as (keyof State)[],
      () => this.#draw(),
    );
    this.#layer = new CanvasLayer(container, () => {
      this.#fetchVisible();
      this.#scrollToSelection();
      this.#draw();
    });
    container.append(this.#spacer);
    this.#laneClient = new CoalescingClient<Lanes>(
      "lanes",
      (lanes) => {
        this.#lanes = lanes;
        scheduleDraw();
      },
      cursor.onError,
    );
    this.#trafficClient = new CoalescingClient<Traffic>(
      "traffic",
      (traffic) => {
        this.#traffic = traffic;
        scheduleDraw();
      },
      cursor.onError,
    );
    store.subscribe((changed) => {
      const keys = ["run", "revision", "population", "cohort"] as const;
      const hasNewLanes =
        (keys.some((key) => changed.has(key)) ||
          (changed.has("node") && store.state.population)) &&
        this.#updateLanes();
      if (changed.has("run")) {
        this.#lanes = null;
        this.#traffic = null;
        this.container.scrollTop = 0;
      }
      if (
        hasNewLanes ||
        changed.has("window") ||
        changed.has("run") ||
        changed.has("revision")
      )
        this.#fetchVisible();
      if (changed.has("node")) this.#scrollToSelection();
    });
    container.addEventListener("scroll", () => this.#fetchVisible());
    this.#updateLanes();
    this.#listen();
  }

  /** Scrolls the selected node's lane into view. */
  #scrollToSelection(): void {
    const { node } = this.store.state;
    if (node === null) return;
    const top = (this.#laneOf.get(node) ?? 0) * this.#laneHeight;
    const available = this.#layer.height - rulerHeight - this.#laneHeight;
    if (
      top < this.container.scrollTop ||
      top > this.container.scrollTop + available
    )
      this.container.scrollTop = top - available / 2;
  }

  /** Returns whether the lanes have changed. */
  #updateLanes(): boolean {
    const order = laneOrder(this.store.state);
    if (order.join() === this.#order.join()) return false;
    this.#order = order;
    this.#laneOf = new Map(order.map((node, lane) => [node, lane]));
    this.container.style.setProperty("--lanes", String(this.#count));
    return true;
  }

  get #turns(): Turn[] {
    const { population, cohort } = this.store.state;
    return population ? (cohort?.turns ?? []) : [];
  }

  get #count(): number {
    return this.#order.length;
  }

  get #laneHeight(): number {
    const available =
      (this.#layer.height - rulerHeight - 2) / Math.max(this.#count, 1);
    return Math.min(maxLaneHeight, Math.max(minLaneHeight, available));
  }

  /** The index of the topmost visible lane. */
  get #first(): number {
    return Math.floor(this.container.scrollTop / this.#laneHeight);
  }

  get #visible(): number[] {
    const count = Math.ceil(this.#layer.height / this.#laneHeight) + 1;
    return this.#order.slice(this.#first, this.#first + count);
  }

  /** Requests the visible lanes and traffic. */
  #fetchVisible(): void {
    const { recording, window } = this.store.state;
    const [from, to] = window;
    // One column per two pixels, up to the API's limit.
    const columns = Math.min(
      4000,
      Math.max(1, Math.floor((this.#layer.width - gutterWidth) / 2)),
    );
    this.#spacer.style.height = `${Math.max(0, this.#laneHeight * this.#count + rulerHeight - this.#layer.height)}px`;
    this.#laneClient.request({
      recording,
      from,
      to,
      nodes: this.#visible,
      columns,
    });
    this.#trafficClient.request({ recording, from, to, limit: maxEvents });
  }

  #x(time: number): number {
    const [from, to] = this.store.state.window;
    return (
      gutterWidth +
      ((time - from) / (to - from)) * (this.#layer.width - gutterWidth)
    );
  }

  #time(x: number): number {
    const [from, to] = this.store.state.window;
    return (
      from +
      ((x - gutterWidth) / (this.#layer.width - gutterWidth)) * (to - from)
    );
  }

  #y(node: number): number {
    const lane = this.#laneOf.get(node) ?? Number.NaN;
    return rulerHeight + (lane - this.#first + 0.5) * this.#laneHeight;
  }

  #geometry(): LaneGeometry {
    return {
      width: this.#layer.width,
      height: this.#layer.height,
      laneHeight: this.#laneHeight,
      visible: this.#visible,
      x: (time) => this.#x(time),
      y: (node) => this.#y(node),
    };
  }

  #draw(): void {
    const ctx = this.#layer.clear();
    const { width, height } = this.#layer;
    const { time, hover, run, recordings, recording } = this.store.state;
    const theme = currentTheme();
    ctx.save();
    ctx.beginPath();
    ctx.rect(gutterWidth, 0, width - gutterWidth, height);
    ctx.clip();
    const geometry = this.#geometry();
    const { state } = this.store;
    drawRuler(ctx, geometry, state);
    const lanes = this.#lanes && withoutWork(this.#lanes, this.#turns);
    if (lanes) drawBars(ctx, geometry, lanes);
    drawTurns(ctx, geometry, this.#turns, run.end);
    if (this.#traffic) drawTraffic(ctx, geometry, this.#traffic, state);
    if (lanes) drawWaitLabels(ctx, geometry, lanes, run);
    drawChain(ctx, geometry, state);
    const bottom = Math.min(
      height,
      rulerHeight + this.#laneHeight * this.#count,
    );
    const fork = recordings[recording]?.fork;
    ctx.setLineDash([4, 3]);
    if (fork) this.#drawMarker(ctx, fork.time, theme.text, bottom);
    ctx.setLineDash([]);
    if (hover !== null) this.#drawMarker(ctx, hover, theme.faint, bottom);
    this.#drawMarker(ctx, time, theme.accent, bottom);
    ctx.fillStyle = theme.accent;
    ctx.beginPath();
    const x = this.#x(time);
    ctx.moveTo(x - 5, labelBottom);
    ctx.lineTo(x + 5, labelBottom);
    ctx.lineTo(x, labelBottom + 8);
    ctx.fill();
    ctx.restore();
    drawNames(ctx, geometry, state);
  }

  #drawMarker(
    ctx: CanvasRenderingContext2D,
    time: number,
    color: string,
    bottom: number,
  ): void {
    ctx.strokeStyle = color;
    ctx.lineWidth = 1.5;
    ctx.beginPath();
    ctx.moveTo(this.#x(time), labelBottom);
    ctx.lineTo(this.#x(time), bottom);
    ctx.stroke();
  }

  /** Returns the event at a canvas position, if events are drawn
   * individually. */
  #eventAt(x: number, y: number): TrafficEvent | null {
    if (!this.#traffic?.whole) return null;
    let best: TrafficEvent | null = null;
    let distance = hitRadius;
    for (const event of this.#traffic.events) {
      const gap = Math.abs(this.#x(event[5]) - x);
      if (
        gap <= distance &&
        Math.abs(this.#y(event[3]) - y) < this.#laneHeight / 2
      )
        [best, distance] = [event, gap];
    }
    return best;
  }

  #listen(): void {
    const canvas = this.#layer.canvas;
    let dragged = false;
    canvas.addEventListener("pointerdown", (e) => {
      if (e.button !== 0) return;
      if (e.offsetX < gutterWidth) {
        const node = this.#nodeAt(e.offsetY);
        this.store.set({ node: node === this.store.state.node ? null : node });
        return;
      }
      canvas.setPointerCapture(e.pointerId);
      dragged = true;
      this.store.set({ playing: false });
      const event = this.#eventAt(e.offsetX, e.offsetY);
      if (event) void this.cursor.visit(event[0]).catch(this.cursor.onError);
      else this.cursor.scrub(this.#time(e.offsetX));
    });
    canvas.addEventListener("pointermove", (e) => {
      this.#pointer = { x: e.offsetX, y: e.offsetY };
      if (dragged && e.movementX !== 0)
        this.cursor.scrub(this.#time(e.offsetX));
      this.store.set({
        hover: e.offsetX < gutterWidth ? null : this.#time(e.offsetX),
      });
      this.#updateTooltip(e);
    });
    const end = () => {
      dragged = false;
    };
    canvas.addEventListener("pointerup", end);
    canvas.addEventListener("pointercancel", end);
    canvas.addEventListener("pointerleave", () => {
      this.#pointer = null;
      this.tip.hidden = true;
      this.store.set({ hover: null });
    });
    canvas.addEventListener("dblclick", () =>
      this.cursor.window([0, this.store.state.run.end]),
    );
    canvas.addEventListener("wheel", (e) => this.#wheel(e), { passive: false });
  }

  /** Pans on horizontal scrolling, and otherwise zooms. If the lanes do not
   * fit, the wheel scrolls them, and zooming needs a modifier key. */
  #wheel(e: WheelEvent): void {
    const scrolls =
      this.#laneHeight * this.#count + rulerHeight > this.#layer.height + 1;
    const [from, to] = this.store.state.window;
    if (Math.abs(e.deltaX) > Math.abs(e.deltaY) || e.shiftKey) {
      const delta = ((e.deltaX || e.deltaY) / this.#layer.width) * (to - from);
      this.cursor.window([from + delta, to + delta]);
    } else if (scrolls && !e.ctrlKey && !e.metaKey && !e.altKey) return;
    else this.cursor.zoom(Math.exp(e.deltaY / 400), this.#time(e.offsetX));
    e.preventDefault();
  }

  #nodeAt(y: number): number | null {
    const lane = this.#first + Math.floor((y - rulerHeight) / this.#laneHeight);
    return y > rulerHeight ? (this.#order[lane] ?? null) : null;
  }

  #updateTooltip(e: PointerEvent): void {
    const text =
      this.#pointer && e.offsetX > gutterWidth
        ? this.#tooltipText(e.offsetX, e.offsetY)
        : "";
    this.tip.hidden = text === "";
    this.tip.textContent = text;
    const left = Math.min(
      e.clientX + 14,
      innerWidth - this.tip.offsetWidth - 8,
    );
    this.tip.style.transform = `translate(${left}px, ${e.clientY - this.tip.offsetHeight - 12}px)`;
  }

  #tooltipText(x: number, y: number): string {
    const { run } = this.store.state;
    const event = this.#eventAt(x, y);
    if (event) {
      const [number, kind, source, node, begin, time] = event;
      const origin =
        source >= 0
          ? ` from ${nodeName(run, source)}, latency ${formatTime(time - begin)}`
          : "";
      return `#${number} ${humanize(run.kinds[kind] ?? "")}${origin} → ${nodeName(run, node)}`;
    }
    const node = this.#nodeAt(y);
    const time = this.#time(x);
    for (const turn of this.#turns) {
      const text = turn.node === node && describeTurn(turn, time, run.end);
      if (text) return `${nodeName(run, node)}: ${text}`;
    }
    const lane = this.#lanes?.lanes.find(
      (candidate) => candidate.node === node,
    );
    const span = lane?.spans?.find(
      ([begin, end]) => time >= begin && time < end,
    );
    if (!span || node === null) return "";
    const [begin, end, activity, waitedFor] = span;
    const label = describeActivity(run, node, activity, waitedFor);
    return `${nodeName(run, node)}: ${label}, ${formatTime(end - begin)}`;
  }
}
