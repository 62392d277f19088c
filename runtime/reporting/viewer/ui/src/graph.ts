import { Asker, Doing, type Passing, type Run, type Traffic } from "./api";
import { nearest, placesOf, type Group, type Places } from "./groups";
import { drawLabel } from "./label";
import type { Spot } from "./layout";
import { calm, colours, onTheme, range, Sheet, toneOf } from "./look";
import { drawChoice, drawGroup, drawNode, type Activity } from "./marks";
import { flight, type Player } from "./player";
import type { Store } from "./store";
import { chains, type Walk } from "./walk";

/** How long a message that was just taken is seen, in milliseconds. */
const arrival = 450;
/** More lines than these are all of one width. */
const lines_apart = 200;

interface Line {
  a: Spot;
  b: Spot;
  width: number;
}

/** The nodes, who waits for whom, and messages on their way. */
export class Graph {
  /** Edges lie behind, and are drawn again only when they change. */
  #behind: Sheet;
  #sheet: Sheet;
  #places: Places = { spots: [], groups: [], group_of: [] };
  #opened: number | null = null;
  #radius = 0;
  #group_radius = 0;
  #lines: Line[] = [];
  #still: Passing[] = [];
  #stillAsker: Asker<Traffic>;
  #taken: { event: number; at: number } = { event: -1, at: 0 };
  #pointed: number | null = null;
  #range: [number, number] = [0, 0];
  #later: () => void;

  constructor(
    place: HTMLElement,
    private readonly store: Store,
    walk: Walk,
    private readonly player: Player,
  ) {
    this.#behind = new Sheet(place, () => this.#drawEdges());
    const later = (this.#later = store.redraw(
      ["run", "event", "time", "moment", "node", "chain", "colour"],
      () => this.#draw(),
    ));
    this.#sheet = new Sheet(place, later);
    this.#sheet.canvas.classList.add("front");
    this.#stillAsker = new Asker<Traffic>(
      "traffic",
      ({ events }) => {
        this.#still = events;
        later();
      },
      walk.fail,
    );
    store.listen((changed) => {
      if (changed.has("grouped")) this.#opened = null;
      if (["run", "grouped", "edges"].some((x) => changed.has(x as "run")))
        this.#arrange();
      const { playing, event, following } = store.state;
      if (
        playing ||
        !["event", "playing", "time", "run"].some((x) =>
          changed.has(x as "run"),
        )
      )
        return;
      if (changed.has("event"))
        this.#taken = {
          event,
          // One sees no single event of those that follow one another.
          at: calm.matches || following ? 0 : performance.now(),
        };
      this.#lookAround();
    });
    onTheme(() => this.#drawEdges());
    this.#arrange();
    this.#lookAround();
    this.#listen();
  }

  #listen(): void {
    const { canvas } = this.#sheet;
    canvas.addEventListener("pointermove", (e) => {
      this.#pointed = this.#nodeAt(e);
      canvas.style.cursor = this.#pointed === null ? "" : "pointer";
      this.#later();
    });
    canvas.addEventListener("pointerleave", () => {
      this.#pointed = null;
      this.#later();
    });
    canvas.addEventListener("click", (e) => {
      const node = this.#nodeAt(e);
      const group = node === null ? undefined : this.#groupOf(node);
      if (group && !group.open) {
        this.#opened = this.#places.groups.indexOf(group);
        this.#arrange();
      } else {
        const { node: chosen } = this.store.state;
        this.store.set({ node: node === chosen ? null : node });
      }
    });
  }

  #lookAround(): void {
    const { recording, time } = this.store.state;
    const now = Math.floor(time);
    this.#stillAsker.ask({ recording, from: now, to: now + 1, limit: 2000 });
  }

  /** The group that a node is drawn in, if there are some. */
  #groupOf(node: number): Group | undefined {
    return this.#places.groups[this.#places.group_of[node] ?? -1];
  }

  #arrange(): void {
    const { run, grouped, edges } = this.store.state;
    this.#places = placesOf(run, grouped, this.#opened);
    // One line for both directions, as wide as what went over it.
    const key = (node: number) => {
      const group = this.#groupOf(node);
      return group && !group.open ? (group.members[0] as number) : node;
    };
    const sums = new Map<string, number>();
    for (const [from, to, , bytes, way] of run.edges) {
      const ends = [key(from), key(to)].sort((a, b) => a - b);
      if (ends[0] === ends[1]) continue;
      const before = sums.get(ends.join(" ")) ?? 0;
      sums.set(
        ends.join(" "),
        edges === "bytes" ? before + bytes : Math.max(before, way),
      );
    }
    let most = 1;
    for (const sum of sums.values()) most = Math.max(most, sum);
    this.#lines = [...sums].map(([ends, sum]) => {
      const [a = 0, b = 0] = ends.split(" ").map(Number);
      const { spots } = this.#places;
      const width =
        0.75 + (edges === "bytes" ? 1.5 : 3.5) * Math.sqrt(sum / most);
      return { a: spots[a] as Spot, b: spots[b] as Spot, width };
    });
    this.#drawEdges();
    this.#later();
  }

  /** Where a spot is on the sheet. */
  #on(spot: Spot): Spot {
    const { width, height } = this.#behind;
    const room = Math.min(width, height) / 2 - this.#radius - 26;
    // A wide sheet is used, if not to the full.
    const wide = Math.min(
      Math.max(1, (width / 2 - this.#radius - 26) / room),
      1.5,
    );
    return {
      x: width / 2 + spot.x * room * wide,
      y: height / 2 + spot.y * room,
    };
  }

  #place(node: number): Spot {
    return this.#on(this.#places.spots[node] ?? { x: 0, y: 0 });
  }

  /** Of a node, or of the group that stands for it. */
  #radiusOf(node: number): number {
    const group = this.#groupOf(node);
    return group && !group.open ? this.#group_radius : this.#radius;
  }

  /** Circles are as large as there is room for, and stay apart. */
  #size(): void {
    const { width, height } = this.#behind;
    const { groups, spots } = this.#places;
    const room = Math.min(width, height) / 2 - 40;
    const radius = (drawn: Spot[]) => {
      const crowd = Math.sqrt((width * height) / Math.max(drawn.length, 1));
      const most = Math.min(24, crowd * 0.13, room * nearest(drawn) * 0.38);
      return Math.max(2.5, most);
    };
    const open = groups.find((x) => x.open)?.members;
    this.#radius = radius(open?.map((i) => spots[i] as Spot) ?? spots);
    this.#group_radius = radius(groups);
  }

  #nodeAt(e: MouseEvent): number | null {
    let best: number | null = null;
    let distance = Number.POSITIVE_INFINITY;
    this.#places.spots.forEach((_, i) => {
      const { x, y } = this.#place(i);
      const d = Math.hypot(e.offsetX - x, e.offsetY - y);
      if (d < distance && d < Math.max(this.#radiusOf(i), 8) + 3)
        [best, distance] = [i, d];
    });
    return best;
  }

  #drawEdges(): void {
    this.#size();
    const pen = this.#behind.clear();
    const crowded = this.#lines.length > lines_apart;
    pen.strokeStyle = colours().edge;
    pen.globalAlpha = crowded ? Math.min(1, 800 / this.#lines.length) : 1;
    for (const { a, b, width } of this.#lines) {
      pen.lineWidth = crowded ? 0.75 : width;
      pen.beginPath();
      this.#line(pen, [this.#on(a), this.#on(b)]);
      pen.stroke();
    }
    pen.globalAlpha = 1;
  }

  #draw(): void {
    const { run, time, moment, node } = this.store.state;
    const pen = this.#sheet.clear();
    this.#chosenEdges(pen);
    if (this.#places.groups.length === 0) this.#waits(pen, time);
    this.#chain(pen, run);
    const busy = this.#messages(pen, time);
    this.#range = range(moment?.values ?? []);
    for (const group of this.#places.groups)
      if (!group.open) this.#group(pen, group, time);
    // Those that are looked at lie on top.
    const last = [node, this.#pointed];
    run.nodes.forEach((_, i) => {
      if (!last.includes(i)) this.#node(pen, i, time);
    });
    for (const i of new Set(last)) if (i !== null) this.#node(pen, i, time);
    if (busy) this.#later();
  }

  /** A way from node to node beside the one that leads back. */
  #way(from: number, to: number): [Spot, Spot] {
    const a = this.#place(from);
    const b = this.#place(to);
    const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const aside = Math.min(4, this.#radius / 4);
    const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length];
    const [r, s] = [this.#radiusOf(from) + 1, this.#radiusOf(to) + 1];
    return [
      { x: a.x + dx * r - dy * aside, y: a.y + dy * r + dx * aside },
      { x: b.x - dx * s - dy * aside, y: b.y - dy * s + dx * aside },
    ];
  }

  #line(pen: CanvasRenderingContext2D, [a, b]: [Spot, Spot]): void {
    pen.moveTo(a.x, a.y);
    pen.lineTo(b.x, b.y);
  }

  #chosenEdges(pen: CanvasRenderingContext2D): void {
    const { node, run } = this.store.state;
    if (node === null) return;
    pen.strokeStyle = colours().faint;
    pen.lineWidth = 2;
    pen.beginPath();
    for (const [from, to] of run.edges)
      if (from === node || to === node)
        this.#line(pen, [this.#place(from), this.#place(to)]);
    pen.stroke();
  }

  /** What a node does, as exactly as it is known. */
  #doing(node: number, time: number): Activity {
    const { playing, moment } = this.store.state;
    const now = playing ? this.player.doing(node, time) : undefined;
    if (now)
      return [now[2], now[3], (time - now[0]) / Math.max(now[1] - now[0], 1)];
    const then = moment?.nodes[node];
    return then ? [then[0], then[1], -1] : [Doing.idle, -1, -1];
  }

  #waits(pen: CanvasRenderingContext2D, time: number): void {
    pen.strokeStyle = colours().waiting;
    pen.fillStyle = colours().waiting;
    pen.lineWidth = 2;
    this.store.state.run.nodes.forEach((_, i) => {
      const [what, whom] = this.#doing(i, time);
      if (what !== Doing.waiting || whom < 0) return;
      const [a, b] = this.#way(i, whom);
      pen.setLineDash([2, 5]);
      pen.beginPath();
      this.#line(pen, [a, b]);
      pen.stroke();
      pen.setLineDash([]);
      const turn = Math.atan2(b.y - a.y, b.x - a.x);
      const size = Math.min(8, this.#radius * 0.6);
      pen.beginPath();
      pen.moveTo(b.x, b.y);
      for (const side of [-0.5, 0.5])
        pen.lineTo(
          b.x - size * Math.cos(turn + side),
          b.y - size * Math.sin(turn + side),
        );
      pen.fill();
    });
  }

  #chain(pen: CanvasRenderingContext2D, run: Run): void {
    const last = this.store.state.chain.at(-1);
    const events = last === undefined ? [] : (chains.get(last) ?? []);
    const places = new Map(run.nodes.map((x, i) => [x.id, i]));
    pen.strokeStyle = colours().accent;
    events.slice(-60).forEach((x, i, all) => {
      const from = places.get(x.source);
      const to = places.get(x.destination);
      if (from === undefined || to === undefined || from === to) return;
      // What is longer ago is fainter.
      pen.globalAlpha = 0.15 + 0.85 * ((i + 1) / all.length) ** 3;
      pen.lineWidth = 3;
      pen.beginPath();
      this.#line(pen, this.#way(from, to));
      pen.stroke();
    });
    pen.globalAlpha = 1;
  }

  /** Returns whether something still moves while the run stands. */
  #messages(pen: CanvasRenderingContext2D, time: number): boolean {
    const { playing, speed, event } = this.store.state;
    const size = Math.min(6, Math.max(1.2, this.#radius * 0.3));
    if (playing) {
      for (const [, kind, source, node, begin, end] of this.player.passing(
        time,
      )) {
        const way = Math.max(end - begin, speed * flight);
        const done = (time - begin) / way;
        if (source >= 0 && done > 0 && done < 1)
          this.#dot(pen, kind, source, node, done, size);
      }
      return false;
    }
    const left = 1 - (performance.now() - this.#taken.at) / arrival;
    for (const [number, kind, source, node, begin, end, cause] of this.#still) {
      if (source < 0) continue;
      if (number === event && this.#taken.event === event && left > 0)
        this.#dot(pen, kind, source, node, 1 - left ** 2, size * 1.3);
      else if (number > event && (cause ?? 0) <= event)
        this.#dot(
          pen,
          kind,
          source,
          node,
          Math.min(
            0.9,
            Math.max(0.1, end > begin ? (time - begin) / (end - begin) : 0.5),
          ),
          size,
        );
    }
    return left > 0;
  }

  #dot(
    pen: CanvasRenderingContext2D,
    kind: number,
    from: number,
    to: number,
    done: number,
    size: number,
  ): void {
    const [a, b] = this.#way(from, to);
    const x = a.x + (b.x - a.x) * done;
    const y = a.y + (b.y - a.y) * done;
    const { kinds, paper } = colours();
    pen.fillStyle = kinds[toneOf(this.store.state.run, kind)] ?? "";
    pen.strokeStyle = paper;
    pen.lineWidth = 1;
    pen.beginPath();
    pen.arc(x, y, size, 0, 2 * Math.PI);
    pen.fill();
    pen.stroke();
  }

  /** Where the value of a metric lies between those of all nodes; undefined if
   * none is looked at. */
  #share(nodes: number[]): number | null | undefined {
    const { colour, moment } = this.store.state;
    if (!colour) return undefined;
    const values = nodes
      .map((i) => moment?.values?.[i])
      .filter((x): x is number => x !== null && x !== undefined);
    if (values.length === 0) return null;
    const [low, high] = this.#range;
    const mean = values.reduce((a, b) => a + b, 0) / values.length;
    return high > low ? (mean - low) / (high - low) : 0.5;
  }

  #group(pen: CanvasRenderingContext2D, group: Group, time: number): void {
    const { node } = this.store.state;
    const spot = this.#on(group);
    const r = this.#group_radius;
    for (const x of [this.#pointed, node])
      if (x !== null && group.members.includes(x))
        drawChoice(pen, spot, r + 2, x === node);
    const doing = group.members.map((i) => this.#doing(i, time)[0]);
    drawGroup(pen, spot, r, doing, this.#share(group.members));
  }

  #node(pen: CanvasRenderingContext2D, node: number, time: number): void {
    const group = this.#groupOf(node);
    if (group && !group.open) return;
    const { moment, node: chosen, run } = this.store.state;
    const spot = this.#place(node);
    const r = this.#radius;
    const looked_at = node === chosen || node === this.#pointed;
    if (looked_at) drawChoice(pen, spot, r, node === chosen);
    const activity = this.#doing(node, time);
    const share = this.#share([node]);
    const ink = drawNode(pen, spot, r, activity, share);
    if (r < 9 && !looked_at) return;
    drawLabel(pen, spot.x, spot.y, r, {
      name: String(run.nodes[node]?.id ?? node),
      step: moment?.nodes[node]?.[2],
      ink,
      // Can be read while the circle fills behind it.
      halo: share === undefined && activity[2] >= 0,
    });
  }
}
