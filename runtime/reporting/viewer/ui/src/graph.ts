// The graph panel. groups.ts and layout.ts position the nodes, and
// node_shapes.ts and label.ts draw them.
//
// A node is an index into `run.nodes`, not an id. `moment` is the state of all
// nodes at the playhead; for each, it lists the activity, the node waited for,
// the step, the messages in flight to it and its last event. `chain` holds the
// events that caused the selected one.

import {
  CoalescingClient,
  Activity,
  type TrafficEvent,
  type Run,
  type Traffic,
} from "./api";
import { CanvasLayer } from "./canvas_layer";
import {
  minDistance,
  layoutGraph,
  type Group,
  type GraphLayout,
} from "./groups";
import {
  drawCaption,
  drawName,
  minCaptionRadius,
  minNamedRadius,
  placeCaptions,
} from "./label";
import type { Point } from "./layout";
import {
  activityColor,
  reducedMotion,
  currentTheme,
  onThemeChange,
  messageColorIndex,
} from "./theme";
import { drawHighlight, drawGroup, drawNode } from "./node_shapes";
import type { Player } from "./player";
import type { Store } from "./store";
import { range } from "./value_scale";
import { chains, type Cursor } from "./cursor";

/** Duration of the delivery animation when stepping. */
const arrivalMs = 450;
/** Graphs with more edges use a uniform line width. */
const maxWeightedEdges = 200;

interface Line {
  a: Point;
  b: Point;
  width: number;
}

/** Draws the topology, wait dependencies and messages in flight. */
export class Graph {
  /** Background layer, so that edges are not redrawn in every frame. */
  #edgeLayer: CanvasLayer;
  #nodeLayer: CanvasLayer;
  #layout: GraphLayout = { points: [], groups: [], groupOf: [] };
  #expandedGroup: number | null = null;
  #radius = 0;
  #groupRadius = 0;
  #lines: Line[] = [];
  /** Where each node shows its step, in CSS pixels. */
  #captions: (Point | null)[] = [];
  /** The messages in flight while paused. During playback, `player` has
   * them. */
  #pausedTraffic: TrafficEvent[] = [];
  #trafficClient: CoalescingClient<Traffic>;
  /** The event whose message is animated, and when that animation began. */
  #lastDelivery: { event: number; at: number } = { event: -1, at: 0 };
  #hovered: number | null = null;
  /** The node that handled the current event; null during playback. */
  #eventNode: number | null = null;
  /** The minimum and maximum of the color metric over all nodes. */
  #range: [number, number] = [0, 0];
  #scheduleDraw: () => void;

  constructor(
    container: HTMLElement,
    private readonly store: Store,
    cursor: Cursor,
    private readonly player: Player,
  ) {
    this.#edgeLayer = new CanvasLayer(container, () => this.#drawEdges());
    const scheduleDraw = (this.#scheduleDraw = store.redraw(
      ["run", "event", "time", "moment", "node", "chain", "colorMetric"],
      () => this.#draw(),
    ));
    this.#nodeLayer = new CanvasLayer(container, () => this.#draw());
    this.#nodeLayer.canvas.classList.add("front");
    this.#trafficClient = new CoalescingClient<Traffic>(
      "traffic",
      ({ events }) => {
        this.#pausedTraffic = events;
        scheduleDraw();
      },
      cursor.onError,
    );
    store.subscribe((changed) => {
      if (changed.has("grouped")) this.#expandedGroup = null;
      const keys = ["run", "grouped", "edges", "population"] as const;
      if (keys.some((key) => changed.has(key))) this.#updateLayout();
      const { playing, event, following } = store.state;
      if (
        playing ||
        !["event", "playing", "time", "run", "population"].some((key) =>
          changed.has(key as "run"),
        )
      )
        return;
      if (changed.has("event"))
        this.#lastDelivery = {
          event,
          // Live events arrive too fast to animate individually.
          at: reducedMotion.matches || following ? 0 : performance.now(),
        };
      this.#fetchTraffic();
    });
    onThemeChange(() => this.#drawEdges());
    this.#updateLayout();
    this.#fetchTraffic();
    this.#listen();
  }

  #listen(): void {
    const { canvas } = this.#nodeLayer;
    canvas.addEventListener("pointermove", (e) => {
      this.#hovered = this.#nodeAt(e);
      canvas.style.cursor = this.#hovered === null ? "" : "pointer";
      this.#scheduleDraw();
    });
    canvas.addEventListener("pointerleave", () => {
      this.#hovered = null;
      this.#scheduleDraw();
    });
    canvas.addEventListener("click", (e) => {
      const node = this.#nodeAt(e);
      const group = node === null ? undefined : this.#groupOf(node);
      if (group && !group.open) {
        this.#expandedGroup = this.#layout.groups.indexOf(group);
        this.#updateLayout();
      } else {
        const { node: selected } = this.store.state;
        this.store.set({ node: node === selected ? null : node });
      }
    });
  }

  #fetchTraffic(): void {
    const { recording, time, population } = this.store.state;
    if (population) return;
    const now = Math.floor(time);
    this.#trafficClient.request({
      recording,
      from: now,
      to: now + 1,
      limit: 2000,
    });
  }

  /** Returns a node's group, if nodes are grouped. */
  #groupOf(node: number): Group | undefined {
    return this.#layout.groups[this.#layout.groupOf[node] ?? -1];
  }

  #updateLayout(): void {
    const { run, grouped, edges, population } = this.store.state;
    if (population) return;
    this.#layout = layoutGraph(run, grouped, this.#expandedGroup);
    // Merge the edges into one line per pair of circles, whatever their
    // direction. A collapsed group is one circle, which its first member stands
    // for. A line's weight is its total bytes or its largest latency.
    const key = (node: number) => {
      const group = this.#groupOf(node);
      return group && !group.open ? (group.members[0] as number) : node;
    };
    const sums = new Map<string, number>();
    for (const [from, to, , bytes, latency] of run.edges) {
      const ends = [key(from), key(to)].sort((a, b) => a - b);
      if (ends[0] === ends[1]) continue;
      const before = sums.get(ends.join(" ")) ?? 0;
      sums.set(
        ends.join(" "),
        edges === "bytes" ? before + bytes : Math.max(before, latency),
      );
    }
    let max = 1;
    for (const sum of sums.values()) max = Math.max(max, sum);
    this.#lines = [...sums].map(([ends, sum]) => {
      const [a = 0, b = 0] = ends.split(" ").map(Number);
      const { points } = this.#layout;
      const width =
        0.75 + (edges === "bytes" ? 1.5 : 3.5) * Math.sqrt(sum / max);
      return { a: points[a] as Point, b: points[b] as Point, width };
    });
    this.#drawEdges();
    this.#scheduleDraw();
  }

  /** The distance from the outermost node centers to the canvas border. */
  get #margin(): number {
    return this.#radius + (this.#radius < minCaptionRadius ? 16 : 26);
  }

  /** Converts layout coordinates to CSS pixels. */
  #toPixels(point: Point): Point {
    const { width, height } = this.#edgeLayer;
    const extent = Math.max(1, Math.min(width, height) / 2 - this.#margin);
    // Widen the layout by up to 1.5 on a wide canvas.
    const aspect = Math.min(
      Math.max(1, (width / 2 - this.#margin) / extent),
      1.5,
    );
    return {
      x: width / 2 + point.x * extent * aspect,
      y: height / 2 + point.y * extent,
    };
  }

  #towardCenter({ x, y }: Point, distance: number): Point {
    const { width, height } = this.#edgeLayer;
    const angle = Math.atan2(height / 2 - y, width / 2 - x);
    return {
      x: x + distance * Math.cos(angle),
      y: y + distance * Math.sin(angle),
    };
  }

  #position(node: number): Point {
    return this.#toPixels(this.#layout.points[node] ?? { x: 0, y: 0 });
  }

  /** Returns the radius of a node or of its collapsed group. */
  #radiusOf(node: number): number {
    const group = this.#groupOf(node);
    const isWhole = group && (!group.open || group.members.length === 1);
    return isWhole ? this.#groupRadius : this.#radius;
  }

  /** Chooses the largest radii that avoid overlaps. */
  #updateRadii(): void {
    const { width, height } = this.#edgeLayer;
    const { groups, points } = this.#layout;
    const extent = Math.min(width, height) / 2 - 26;
    const radius = (drawn: Point[]) => {
      const spacing = Math.sqrt((width * height) / Math.max(drawn.length, 1));
      const max = Math.min(
        24,
        spacing * 0.13,
        extent * minDistance(drawn) * 0.4,
      );
      return Math.max(2.5, max);
    };
    const open = groups[this.#expandedGroup ?? -1]?.members;
    this.#radius = radius(open?.map((i) => points[i] as Point) ?? points);
    this.#groupRadius = radius(groups);
  }

  #placeCaptions(): void {
    const { groups, points } = this.#layout;
    // Reserve room for the largest step number. A node handles at least one
    // event per step, so its event count is an upper bound.
    const [, events] = range(
      this.store.state.run.nodes.map((node) => node.events),
    );
    this.#captions =
      this.#radius < minCaptionRadius || groups.length > 0
        ? []
        : placeCaptions(
            points.map((point) => this.#toPixels(point)),
            this.#radius,
            this.#lines.map(({ a, b }) => [
              this.#toPixels(a),
              this.#toPixels(b),
            ]),
            this.#edgeLayer,
            `step ${events}`.length,
          );
  }

  #nodeAt(e: MouseEvent): number | null {
    let best: number | null = null;
    let distance = Number.POSITIVE_INFINITY;
    this.#layout.points.forEach((_, i) => {
      const { x, y } = this.#position(i);
      const offset = Math.hypot(e.offsetX - x, e.offsetY - y);
      if (offset < distance && offset < Math.max(this.#radiusOf(i), 8) + 3)
        [best, distance] = [i, offset];
    });
    return best;
  }

  #drawEdges(): void {
    if (this.store.state.population) return;
    this.#updateRadii();
    this.#placeCaptions();
    const ctx = this.#edgeLayer.clear();
    const crowded = this.#lines.length > maxWeightedEdges;
    ctx.strokeStyle = currentTheme().edge;
    ctx.globalAlpha = crowded ? Math.min(1, 800 / this.#lines.length) : 1;
    for (const { a, b, width } of this.#lines) {
      ctx.lineWidth = crowded ? 0.75 : width;
      ctx.beginPath();
      this.#line(ctx, [this.#toPixels(a), this.#toPixels(b)]);
      ctx.stroke();
    }
    ctx.globalAlpha = 1;
  }

  #draw(): void {
    if (this.store.state.population) return;
    const { run, time, moment, node, event, playing } = this.store.state;
    const handler =
      moment?.nodes.findIndex((state) => state[4] === event) ?? -1;
    this.#eventNode = playing || handler < 0 ? null : handler;
    const ctx = this.#nodeLayer.clear();
    this.#drawSelectedEdges(ctx);
    if (this.#layout.groups.length === 0) this.#drawWaitArrows(ctx, time);
    this.#drawChain(ctx, run);
    const animating = this.#drawMessages(ctx, time);
    this.#range = range(moment?.values ?? []);
    for (const group of this.#layout.groups)
      if (!group.open) this.#drawGroup(ctx, group, time);
    // Draw the nodes that may have a caption on top.
    const last = [this.#eventNode, node, this.#hovered];
    run.nodes.forEach((_, i) => {
      if (!last.includes(i)) this.#drawNode(ctx, i, time);
    });
    for (const i of new Set(last)) if (i !== null) this.#drawNode(ctx, i, time);
    if (animating) this.#scheduleDraw();
  }

  /** Returns a directed edge's endpoints on the borders of its nodes. They are
   * shifted sideways, so that the two directions do not overlap. */
  #segment(from: number, to: number): [Point, Point] {
    const a = this.#position(from);
    const b = this.#position(to);
    const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const offset = Math.min(4, this.#radius / 4);
    const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length];
    const [fromRadius, toRadius] = [
      this.#radiusOf(from) + 1,
      this.#radiusOf(to) + 1,
    ];
    return [
      {
        x: a.x + dx * fromRadius - dy * offset,
        y: a.y + dy * fromRadius + dx * offset,
      },
      {
        x: b.x - dx * toRadius - dy * offset,
        y: b.y - dy * toRadius + dx * offset,
      },
    ];
  }

  #line(ctx: CanvasRenderingContext2D, [a, b]: [Point, Point]): void {
    ctx.moveTo(a.x, a.y);
    ctx.lineTo(b.x, b.y);
  }

  #drawSelectedEdges(ctx: CanvasRenderingContext2D): void {
    const { node, run } = this.store.state;
    if (node === null) return;
    ctx.strokeStyle = currentTheme().faint;
    ctx.lineWidth = 2;
    ctx.beginPath();
    for (const [from, to] of run.edges)
      if (from === node || to === node)
        this.#line(ctx, [this.#position(from), this.#position(to)]);
    ctx.stroke();
  }

  #drawWaitArrows(ctx: CanvasRenderingContext2D, time: number): void {
    ctx.strokeStyle = activityColor(Activity.waiting);
    ctx.fillStyle = activityColor(Activity.waiting);
    ctx.lineWidth = 2;
    this.store.state.run.nodes.forEach((_, i) => {
      const [activity, waitedFor] = this.player.activityAt(i, time);
      if (activity !== Activity.waiting || waitedFor < 0) return;
      const [a, b] = this.#segment(i, waitedFor);
      ctx.setLineDash([2, 5]);
      ctx.beginPath();
      this.#line(ctx, [a, b]);
      ctx.stroke();
      ctx.setLineDash([]);
      const angle = Math.atan2(b.y - a.y, b.x - a.x);
      const size = Math.min(8, this.#radius * 0.6);
      ctx.beginPath();
      ctx.moveTo(b.x, b.y);
      for (const side of [-0.5, 0.5])
        ctx.lineTo(
          b.x - size * Math.cos(angle + side),
          b.y - size * Math.sin(angle + side),
        );
      ctx.fill();
    });
  }

  #drawChain(ctx: CanvasRenderingContext2D, run: Run): void {
    const last = this.store.state.chain.at(-1);
    const events = last === undefined ? [] : (chains.get(last) ?? []);
    const indices = new Map(run.nodes.map((node, i) => [node.id, i]));
    ctx.strokeStyle = currentTheme().accent;
    events.slice(-60).forEach((event, i, all) => {
      const from = indices.get(event.source);
      const to = indices.get(event.destination);
      if (from === undefined || to === undefined || from === to) return;
      // Older events fade out.
      ctx.globalAlpha = 0.15 + 0.85 * ((i + 1) / all.length) ** 3;
      ctx.lineWidth = 3;
      ctx.beginPath();
      this.#line(ctx, this.#segment(from, to));
      ctx.stroke();
    });
    ctx.globalAlpha = 1;
  }

  /** Returns whether the delivery animation needs another frame. */
  #drawMessages(ctx: CanvasRenderingContext2D, time: number): boolean {
    const { playing, event } = this.store.state;
    const size = Math.min(6, Math.max(1.2, this.#radius * 0.3));
    if (playing) {
      const messages = this.player.messagesAt(time);
      for (const [, kind, source, node, begin, end] of messages) {
        const progress = (time - begin) / (end - begin);
        if (progress > 0 && progress < 1)
          this.#drawDot(ctx, kind, source, node, progress, size);
      }
      return false;
    }
    // While paused, animate only the current event's message. The others stand
    // still, clear of the nodes at either end. Several events can have the same
    // time, so event numbers decide whether a message is in flight.
    const remaining =
      1 - (performance.now() - this.#lastDelivery.at) / arrivalMs;
    for (const [number, kind, source, node, begin, end, cause] of this
      .#pausedTraffic) {
      if (source < 0) continue;
      if (
        number === event &&
        this.#lastDelivery.event === event &&
        remaining > 0
      )
        this.#drawDot(ctx, kind, source, node, 1 - remaining ** 2, size * 1.3);
      else if (number > event && (cause ?? 0) <= event)
        this.#drawDot(
          ctx,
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
    return remaining > 0;
  }

  #drawDot(
    ctx: CanvasRenderingContext2D,
    kind: number,
    from: number,
    to: number,
    progress: number,
    size: number,
  ): void {
    const [a, b] = this.#segment(from, to);
    const x = a.x + (b.x - a.x) * progress;
    const y = a.y + (b.y - a.y) * progress;
    const { kinds, background } = currentTheme();
    ctx.fillStyle = kinds[messageColorIndex(this.store.state.run, kind)] ?? "";
    ctx.strokeStyle = background;
    ctx.lineWidth = 1;
    ctx.beginPath();
    ctx.arc(x, y, size, 0, 2 * Math.PI);
    ctx.fill();
    ctx.stroke();
  }

  /** Returns the mean color metric of `nodes`, scaled to [0, 1] over all nodes;
   * null if they have no value, undefined if no metric is selected. */
  #normalizedMetric(nodes: number[]): number | null | undefined {
    const { colorMetric, moment } = this.store.state;
    if (!colorMetric) return undefined;
    const values = nodes
      .map((i) => moment?.values?.[i])
      .filter(
        (value): value is number => value !== null && value !== undefined,
      );
    if (values.length === 0) return null;
    const [low, high] = this.#range;
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
    return high > low ? (mean - low) / (high - low) : 0.5;
  }

  #drawGroup(ctx: CanvasRenderingContext2D, group: Group, time: number): void {
    const { node } = this.store.state;
    const point = this.#toPixels(group);
    const radius = this.#groupRadius;
    for (const marked of [this.#hovered, node])
      if (marked !== null && group.members.includes(marked))
        drawHighlight(ctx, point, radius + 2, marked === node);
    const activities = group.members.map(
      (i) => this.player.activityAt(i, time)[0],
    );
    drawGroup(
      ctx,
      point,
      radius,
      activities,
      this.#normalizedMetric(group.members),
    );
  }

  #drawNode(ctx: CanvasRenderingContext2D, node: number, time: number): void {
    const group = this.#groupOf(node);
    if (group && !group.open) return;
    const { moment, node: selected, run } = this.store.state;
    const point = this.#position(node);
    const radius = this.#radiusOf(node);
    const highlighted = node === selected || node === this.#hovered;
    if (highlighted) drawHighlight(ctx, point, radius, node === selected);
    const activity = this.player.activityAt(node, time);
    const fraction = this.#normalizedMetric([node]);
    const textColor = drawNode(ctx, point, radius, activity, fraction);
    const name = String(run.nodes[node]?.id ?? node);
    const halo = fraction === undefined && activity[2] >= 0;
    const theme = currentTheme();
    if (radius >= minNamedRadius)
      drawName(ctx, point, radius, name, textColor, halo);
    else if (highlighted || node === this.#eventNode)
      drawCaption(
        ctx,
        this.#towardCenter(point, radius + 16),
        name,
        theme.text,
      );
    const caption = this.#captions[node];
    const step = moment?.nodes[node]?.[2];
    // Only events tell the steps.
    if (caption && step !== undefined && run.events > 0)
      drawCaption(ctx, caption, `step ${step}`, theme.muted);
  }
}
