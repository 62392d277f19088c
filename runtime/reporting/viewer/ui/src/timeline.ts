import { Asker, type Lanes, type Passing, type Traffic } from "./api";
import {
  drawBars,
  drawChain,
  drawNames,
  drawPassing,
  drawRuler,
  gutter,
  ruler,
  type LanePlaces,
} from "./lanes";
import { colours, Sheet } from "./look";
import type { State, Store } from "./store";
import { timeText, words } from "./text";
import type { Walk } from "./walk";

const lane_least = 13;
/** That of a lane when there is room: page.css leaves no more. */
const lane_most = 32;
/** More events than these are not drawn one by one. */
const events_drawn = 4000;
const pointed_reach = 6;

/** A lane for each node: what it does, and what comes to it. */
export class Timeline {
  #sheet: Sheet;
  #lanes: Lanes | null = null;
  #traffic: Traffic | null = null;
  #laneAsker: Asker<Lanes>;
  #trafficAsker: Asker<Traffic>;
  #pointed: { x: number; y: number } | null = null;
  #tall: HTMLElement;

  constructor(
    private readonly place: HTMLElement,
    private readonly tip: HTMLElement,
    private readonly store: Store,
    private readonly walk: Walk,
  ) {
    this.#tall = document.createElement("div");
    this.#tall.className = "tall";
    const later = store.redraw(
      [
        ...["run", "grown", "event", "time", "window", "node"],
        ...["chain", "hover", "arrows"],
      ] as (keyof State)[],
      () => this.#draw(),
    );
    this.#sheet = new Sheet(place, () => {
      this.#fit();
      this.#reveal();
      later();
    });
    place.append(this.#tall);
    this.#laneAsker = new Asker<Lanes>(
      "lanes",
      (lanes) => {
        this.#lanes = lanes;
        later();
      },
      walk.fail,
    );
    this.#trafficAsker = new Asker<Traffic>(
      "traffic",
      (traffic) => {
        this.#traffic = traffic;
        later();
      },
      walk.fail,
    );
    store.listen((changed) => {
      if (changed.has("run")) {
        this.#size();
        this.#lanes = null;
        this.#traffic = null;
        this.place.scrollTop = 0;
      }
      if (changed.has("window") || changed.has("run") || changed.has("grown"))
        this.#fit();
      if (changed.has("node")) this.#reveal();
    });
    place.addEventListener("scroll", () => this.#fit());
    this.#size();
    this.#listen();
  }

  /** Scrolls to the lane of the node that was chosen. */
  #reveal(): void {
    const { node } = this.store.state;
    if (node === null) return;
    const top = node * this.#height;
    const room = this.#sheet.height - ruler - this.#height;
    if (top < this.place.scrollTop || top > this.place.scrollTop + room)
      this.place.scrollTop = top - room / 2;
  }

  #size(): void {
    this.place.style.setProperty("--lanes", String(this.#count));
  }

  get #count(): number {
    return this.store.state.run.nodes.length;
  }

  get #height(): number {
    const room = (this.#sheet.height - ruler - 2) / Math.max(this.#count, 1);
    return Math.min(lane_most, Math.max(lane_least, room));
  }

  get #first(): number {
    return Math.floor(this.place.scrollTop / this.#height);
  }

  /** Asks for what is to be seen now. */
  #fit(): void {
    const { recording, window } = this.store.state;
    const [from, to] = window;
    const columns = Math.min(
      4000,
      Math.max(1, Math.floor((this.#sheet.width - gutter) / 2)),
    );
    const seen = Math.ceil(this.#sheet.height / this.#height) + 1;
    this.#tall.style.height = `${Math.max(0, this.#height * this.#count + ruler - this.#sheet.height)}px`;
    this.#laneAsker.ask({
      recording,
      from,
      to,
      first: this.#first,
      count: Math.min(2000, seen),
      columns,
    });
    this.#trafficAsker.ask({ recording, from, to, limit: events_drawn });
  }

  #x(time: number): number {
    const [from, to] = this.store.state.window;
    return (
      gutter + ((time - from) / (to - from)) * (this.#sheet.width - gutter)
    );
  }

  #time(x: number): number {
    const [from, to] = this.store.state.window;
    return from + ((x - gutter) / (this.#sheet.width - gutter)) * (to - from);
  }

  #middle(node: number): number {
    return ruler + (node - this.#first + 0.5) * this.#height;
  }

  #places(): LanePlaces {
    return {
      width: this.#sheet.width,
      height: this.#sheet.height,
      lane: this.#height,
      first: this.#first,
      x: (time) => this.#x(time),
      middle: (node) => this.#middle(node),
    };
  }

  #draw(): void {
    const pen = this.#sheet.clear();
    const { width, height } = this.#sheet;
    const { time, hover, run } = this.store.state;
    const look = colours();
    pen.save();
    pen.beginPath();
    pen.rect(gutter, 0, width - gutter, height);
    pen.clip();
    const places = this.#places();
    const { state } = this.store;
    drawRuler(pen, places, state);
    if (this.#lanes) drawBars(pen, places, this.#lanes);
    if (this.#traffic) drawPassing(pen, places, this.#traffic, state);
    drawChain(pen, places, state);
    const bottom = Math.min(height, ruler + this.#height * run.nodes.length);
    if (hover !== null) this.#mark(pen, hover, look.faint, bottom);
    this.#mark(pen, time, look.accent, bottom);
    pen.fillStyle = look.accent;
    pen.beginPath();
    const x = this.#x(time);
    pen.moveTo(x - 5, 0);
    pen.lineTo(x + 5, 0);
    pen.lineTo(x, 8);
    pen.fill();
    pen.restore();
    drawNames(pen, places, state);
  }

  #mark(
    pen: CanvasRenderingContext2D,
    time: number,
    colour: string,
    bottom: number,
  ): void {
    pen.strokeStyle = colour;
    pen.lineWidth = 1.5;
    pen.beginPath();
    pen.moveTo(this.#x(time), 0);
    pen.lineTo(this.#x(time), bottom);
    pen.stroke();
  }

  /** The event that a place on the sheet shows, if they are drawn one by one. */
  #eventAt(x: number, y: number): Passing | null {
    if (!this.#traffic?.whole) return null;
    let best: Passing | null = null;
    let distance = pointed_reach;
    for (const event of this.#traffic.events) {
      const d = Math.abs(this.#x(event[5]) - x);
      if (
        d <= distance &&
        Math.abs(this.#middle(event[3]) - y) < this.#height / 2
      )
        [best, distance] = [event, d];
    }
    return best;
  }

  #listen(): void {
    const canvas = this.#sheet.canvas;
    let dragged = false;
    canvas.addEventListener("pointerdown", (e) => {
      if (e.button !== 0) return;
      if (e.offsetX < gutter) {
        const node = this.#nodeAt(e.offsetY);
        this.store.set({ node: node === this.store.state.node ? null : node });
        return;
      }
      canvas.setPointerCapture(e.pointerId);
      dragged = true;
      this.store.set({ playing: false });
      const event = this.#eventAt(e.offsetX, e.offsetY);
      if (event) void this.walk.visit(event[0]).catch(this.walk.fail);
      else this.walk.scrub(this.#time(e.offsetX));
    });
    canvas.addEventListener("pointermove", (e) => {
      this.#pointed = { x: e.offsetX, y: e.offsetY };
      if (dragged && e.movementX !== 0) this.walk.scrub(this.#time(e.offsetX));
      this.store.set({
        hover: e.offsetX < gutter ? null : this.#time(e.offsetX),
      });
      this.#tell(e);
    });
    const end = () => {
      dragged = false;
    };
    canvas.addEventListener("pointerup", end);
    canvas.addEventListener("pointercancel", end);
    canvas.addEventListener("pointerleave", () => {
      this.#pointed = null;
      this.tip.hidden = true;
      this.store.set({ hover: null });
    });
    canvas.addEventListener("dblclick", () =>
      this.walk.window([0, this.store.state.run.end]),
    );
    canvas.addEventListener("wheel", (e) => this.#wheel(e), { passive: false });
  }

  #wheel(e: WheelEvent): void {
    const scrolls = this.#height * this.#count + ruler > this.#sheet.height + 1;
    const [from, to] = this.store.state.window;
    if (Math.abs(e.deltaX) > Math.abs(e.deltaY) || e.shiftKey) {
      const by = ((e.deltaX || e.deltaY) / this.#sheet.width) * (to - from);
      this.walk.window([from + by, to + by]);
    } else if (scrolls && !e.ctrlKey && !e.metaKey && !e.altKey) return;
    else this.walk.zoom(Math.exp(e.deltaY / 400), this.#time(e.offsetX));
    e.preventDefault();
  }

  #nodeAt(y: number): number | null {
    const node = this.#first + Math.floor((y - ruler) / this.#height);
    return y > ruler && node < this.#count ? node : null;
  }

  #tell(e: PointerEvent): void {
    const text =
      this.#pointed && e.offsetX > gutter
        ? this.#told(e.offsetX, e.offsetY)
        : "";
    this.tip.hidden = text === "";
    this.tip.textContent = text;
    const left = Math.min(
      e.clientX + 14,
      innerWidth - this.tip.offsetWidth - 8,
    );
    this.tip.style.transform = `translate(${left}px, ${e.clientY - this.tip.offsetHeight - 12}px)`;
  }

  #told(x: number, y: number): string {
    const { run } = this.store.state;
    const id = (place: number) => run.nodes[place]?.id ?? place;
    const event = this.#eventAt(x, y);
    if (event) {
      const [number, kind, source, node, begin, time] = event;
      const way =
        source >= 0
          ? ` from node ${id(source)}, ${timeText(time - begin)} on its way`
          : "";
      return `#${number} ${words(run.kinds[kind] ?? "")}${way} → node ${id(node)}`;
    }
    const node = this.#nodeAt(y);
    const time = this.#time(x);
    const lane = this.#lanes?.lanes.find((z) => z.node === node);
    const now = lane?.stretches?.find(
      ([begin, end]) => time >= begin && time < end,
    );
    if (!now || node === null) return "";
    const [begin, end, what, whom] = now;
    const does = [
      "idle",
      "computes a gradient",
      whom < 0 ? "waits" : `waits for node ${id(whom)}`,
      "is down",
    ][what];
    return `node ${id(node)} ${does}, ${timeText(end - begin)}`;
  }
}
