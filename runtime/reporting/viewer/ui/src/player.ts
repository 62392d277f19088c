import {
  Activity,
  CoalescingClient,
  LoadState,
  type Lane,
  type Lanes,
  type TrafficEvent,
  type Span,
  type Traffic,
} from "./api";
import type { NodeActivity } from "./node_shapes";
import { stepSpeed, type Store } from "./store";
import type { Cursor } from "./cursor";

/** Playback time covered by one request. */
const prefetchSeconds = 4;
/** A message stays visible for at least this many seconds of playback, even if
 * its real flight is shorter. */
const minFlightSeconds = 0.5;
/** The timeline widens during playback, so that it pages no faster than this. */
const minPageSeconds = 3;
const maxChunkEvents = 1500;
/** Above this multiple of `stepSpeed`, which is four steps per second, the
 * nodes' activities would flicker. Each then shows its main one instead. */
const maxFollowedSpeed = 6;

/** The prefetched messages and activity spans of one time range. */
interface Chunk {
  from: number;
  to: number;
  /** See `visibleMessages`. */
  messages: TrafficEvent[];
  spans: Map<number, Span[]>;
}

/** Returns the activity that takes most of a lane, as a span without length. */
function mainSpan({ spans, shades, causes }: Lane, time: number): Span {
  const totals = new Map<string, number>();
  const add = (activity: Activity, other: number, amount: number) => {
    const key = `${activity} ${other}`;
    totals.set(key, (totals.get(key) ?? 0) + amount);
  };
  for (const [begin, end, activity, other] of spans ?? [])
    add(activity, activity === Activity.waiting ? other : -1, end - begin);
  [...(shades ?? "")].forEach((letter, i) => {
    if (letter === "-") return add(Activity.idle, -1, 1);
    if (letter === "!") return add(Activity.down, -1, 1);
    if (letter === "_") return add(Activity.offline, -1, 1);
    const fraction = (letter.charCodeAt(0) - 65) / 25;
    add(Activity.computing, -1, fraction);
    add(Number(causes?.[i]), -1, 1 - fraction);
  });
  const [main] = [...totals].sort((a, b) => b[1] - a[1]);
  const [activity = Activity.idle, other = -1] =
    main?.[0].split(" ").map(Number) ?? [];
  return [time, time, activity, other];
}

/** Returns the messages to draw, each lasting at least `minFlight`. Slowed
 * messages would pile up on an edge like a queue. So this omits a message if its
 * edge would then show more of that kind than are in flight when it is sent. */
function visibleMessages(
  events: TrafficEvent[],
  minFlight: number,
  previous: Chunk | undefined,
): TrafficEvent[] {
  const result: TrafficEvent[] = [];
  const wasVisible = new Set(previous?.messages.map(([number]) => number));
  // The end times of the messages on each edge: the real ones and the drawn.
  const edges = new Map<string, { real: number[]; drawn: number[] }>();
  const bySendTime = [...events].sort((a, b) => a[4] - b[4]);
  for (const [number, kind, source, node, begin, end, cause] of bySendTime) {
    if (source < 0) continue;
    const key = `${source} ${node} ${kind}`;
    const isLater = (time: number) => time > begin;
    const real = [...(edges.get(key)?.real.filter(isLater) ?? []), end];
    const drawn = edges.get(key)?.drawn.filter(isLater) ?? [];
    edges.set(key, { real, drawn });
    // A dot must neither appear nor vanish where two chunks meet.
    const isVisible =
      previous && begin < previous.to
        ? wasVisible.has(number)
        : drawn.length < real.length;
    if (!isVisible) continue;
    const slowedEnd = Math.max(end, begin + minFlight);
    drawn.push(slowedEnd);
    result.push([number, kind, source, node, begin, slowedEnd, cause]);
  }
  return result;
}

/** Plays a recording, prefetching messages and spans in chunks. Times are the
 * recording's nanoseconds, and `speed` is those per second of playback. */
export class Player {
  #chunks: Chunk[] = [];
  #requestedFrom = Number.NEGATIVE_INFINITY;
  #pending: { traffic?: Traffic; lanes?: Lanes } = {};
  #traffic: CoalescingClient<Traffic>;
  #lanes: CoalescingClient<Lanes>;
  #lastFrameAt = 0;
  #lastRefreshAt = 0;

  constructor(
    private readonly store: Store,
    private readonly cursor: Cursor,
  ) {
    this.#traffic = new CoalescingClient<Traffic>(
      "traffic",
      (traffic) => this.#receive({ traffic }),
      cursor.onError,
    );
    this.#lanes = new CoalescingClient<Lanes>(
      "lanes",
      (lanes) => this.#receive({ lanes }),
      cursor.onError,
    );
    store.subscribe((changed) => {
      if (
        changed.has("run") ||
        changed.has("speed") ||
        changed.has("population")
      )
        this.#reset();
      if (changed.has("playing") && store.state.playing) this.#start();
    });
  }

  toggle(): void {
    const { playing, time, run } = this.store.state;
    if (!playing && time >= run.end) this.cursor.scrub(0);
    this.store.set({ playing: !playing, following: false, error: "" });
  }

  /** Returns the messages to draw in the chunk that contains `time`. */
  messagesAt(time: number): TrafficEvent[] {
    return this.#chunkAt(time)?.messages ?? [];
  }

  /** Returns a node's activity; progress is known only during playback. */
  activityAt(node: number, time: number): NodeActivity {
    const { playing, moment } = this.store.state;
    const now = playing ? this.#spanAt(node, time) : undefined;
    if (now) {
      const [begin, end, activity, other] = now;
      return [activity, other, end > begin ? (time - begin) / (end - begin) : -1];
    }
    const state = moment?.nodes[node];
    return state ? [state[0], state[1], -1] : [Activity.idle, -1, -1];
  }

  /** Returns a node's span at `time`, if its spans are loaded. Fast playback has
   * only the `mainSpan` of each chunk. */
  #spanAt(node: number, time: number): Span | undefined {
    const all = this.#chunkAt(time)?.spans.get(node);
    if (!all) return undefined;
    let low = 0;
    let high = all.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((all[middle] as Span)[1] > time) high = middle;
      else low = middle + 1;
    }
    return all[low];
  }

  #chunkAt(time: number): Chunk | undefined {
    return this.#chunks.find((chunk) => time >= chunk.from && time < chunk.to);
  }

  #reset(): void {
    this.#chunks = [];
    this.#pending = {};
    this.#requestedFrom = Number.NEGATIVE_INFINITY;
  }

  #start(): void {
    this.#reset();
    this.#lastFrameAt = performance.now();
    requestAnimationFrame(this.#frame);
  }

  #frame = (now: number): void => {
    const { playing, speed, run, window, population } = this.store.state;
    if (!playing) return;
    // Do not skip ahead after the tab was in the background.
    const elapsed = Math.min((now - this.#lastFrameAt) / 1000, 0.1);
    this.#lastFrameAt = now;
    const from = this.store.state.time;
    // Only the graph needs chunks. It waits for the first.
    if (!population) this.#fetch(from);
    const time =
      !population && this.#chunks.length === 0
        ? from
        : Math.min(from + elapsed * speed, run.end);
    // The playhead moves in every frame, but the nodes' states need a request,
    // so refresh those only about eight times per second.
    if (now - this.#lastRefreshAt > 120 || time === run.end) {
      this.#lastRefreshAt = now;
      this.cursor.follow(time);
    } else this.store.set({ time });
    // When the playhead nears the right edge of the timeline, page forward.
    const width = Math.max(window[1] - window[0], speed * minPageSeconds);
    if (time > window[1] - (window[1] - window[0]) / 5 && window[1] < run.end)
      this.cursor.window([time - width / 5, time + (width * 4) / 5]);
    if (time >= run.end)
      this.store.set({
        playing: false,
        following: run.state === LoadState.growing,
      });
    else requestAnimationFrame(this.#frame);
  };

  /** Requests the next chunk once half of the last one has been played. */
  #fetch(time: number): void {
    const { recording, speed } = this.store.state;
    const last = this.#chunks.at(-1);
    const from = last ? last.to : Math.floor(time);
    if (
      this.#requestedFrom === from ||
      (last && last.to - time > (speed * prefetchSeconds) / 2)
    )
      return;
    this.#requestedFrom = from;
    const to = from + Math.max(2, Math.ceil(speed * prefetchSeconds));
    // Include messages that arrived shortly before the chunk, because the graph
    // still shows them (see `minFlightSeconds`).
    const begin = from - Math.ceil(speed * minFlightSeconds);
    this.#traffic.request({
      recording,
      from: begin,
      to,
      limit: maxChunkEvents,
    });
    this.#lanes.request({
      recording,
      from,
      to,
      columns: 600,
    });
  }

  /** Stores a chunk once both of its responses have arrived. Responses to
   * outdated requests do not count. */
  #receive(response: { traffic?: Traffic; lanes?: Lanes }): void {
    this.#pending = { ...this.#pending, ...response };
    const { traffic, lanes } = this.#pending;
    if (
      !traffic ||
      !lanes ||
      lanes.from !== this.#requestedFrom ||
      traffic.to !== lanes.to
    )
      return;
    const spans = new Map<number, Span[]>();
    const { speed, run } = this.store.state;
    const isFast = speed > maxFollowedSpeed * stepSpeed(run);
    for (const lane of lanes.lanes)
      if (isFast) spans.set(lane.node, [mainSpan(lane, lanes.to)]);
      else if (lane.spans) spans.set(lane.node, lane.spans);
    this.#chunks = [
      // The previous chunk is still being played.
      ...this.#chunks.slice(-1),
      {
        from: lanes.from,
        to: lanes.to,
        messages: visibleMessages(
          traffic.events,
          speed * minFlightSeconds,
          this.#chunks.at(-1),
        ),
        spans,
      },
    ];
    this.#pending = {};
  }
}
