// Types and client of the HTTP API, documented in
// runtime/docs/how_to/viewer.md. Times are nanoseconds of simulated or elapsed
// time; nodes are indices into `Run.nodes`.

export interface RunNode {
  id: number;
  role: "node" | "worker" | "client" | "site" | "server";
  /** Such as "client 3". */
  name: string;
  events: number;
}

/** Source, destination, message count, total bytes, mean latency. */
export type Edge = [number, number, number, number, number];

/** How much of a recording the server has indexed. */
export enum LoadState {
  reading,
  /** The run is still writing the recording. */
  growing,
  complete,
}

/** The properties that change while a recording loads or grows. */
export interface RunProgress {
  /** Changes when the recording's file is replaced, as when the parts of a
   * multi-process run are merged. The page then reloads the `Run`. */
  edition: number;
  state: LoadState;
  events: number;
  end: number;
  /** The median time per gradient. It sets the initial zoom and speed. */
  pace: number;
  /** The time at which the first three steps, or federated rounds, have ended.
   * The timeline initially shows at least this range. */
  opening: number;
  /** Pairs of a slow node and the ratio of its mean compute time to the median
   * node's, the slowest first. */
  stragglers: [number, number][];
  /** The same for each period with unchanged settings, from the event `first`
   * on. A fork begins a new period. */
  periods: { first: number; stragglers: [number, number][] }[];
  /** The names of the event kinds. A `TrafficEvent` has an index into them. */
  kinds: string[];
  metrics: string[];
}

export interface Run extends RunProgress {
  name: string;
  file: string;
  scenario: Record<string, string>;
  clock: string;
  seed: string;
  /** The scenario's `recording.level`. */
  level: string;
  ended: {
    code: number;
    text: string;
    /** As in summary.json; both are absent from older recordings. */
    status?: string;
    warnings?: string[];
  } | null;
  /** Why reading stopped early; empty if it did not. */
  problem: string;
  /** False for a launched program, whose model the runtime cannot access. */
  has_model: boolean;
  /** The sequence number of the recording's first event. */
  first: number;
  nodes: RunNode[];
  edges: Edge[];
}

/** A recording that the server has opened. Requests refer to it by its index in
 * the response of `recordings`. */
export interface Recording {
  name: string;
  file: string;
  /** For a fork: the parent's index (null if not found), the last shared event,
   * its time, and the overrides. */
  fork: {
    parent: number | null;
    event: number;
    time: number;
    settings: string[];
  } | null;
}

/** A fork that the `forks` endpoint has found on disk. */
export interface SavedFork {
  file: string;
  event: number;
  time: number;
  settings: string[];
  /** Its index if it is open. */
  recording: number | null;
}

/** One table of a scenario, with the value of each key. */
export type Table = Record<string, string | number | boolean | number[]>;

/** The tables that the fork dialog reads from the `scenario` endpoint. */
export type Scenario = Partial<
  Record<"compute" | "link" | "optimizer", Table> &
    Record<"node" | "edge" | "fault", Table[]>
>;

/** Optional features of the viewer's HTTP server. */
export interface Capabilities {
  /** Whether it can re-execute a run, to get the state between snapshots. */
  exact: boolean;
  fork: boolean;
  tour: boolean;
  predict: boolean;
}

/** A wait is divided by its cause, as in the time breakdown. */
export enum Activity {
  idle,
  computing,
  /** For the work of another node. */
  waiting,
  down,
  /** For a message that is being transmitted or queued. */
  transfer,
  /** For a message that is crossing the latency of its route. */
  latency,
  /** For a timer, such as the timeout for a lost message. */
  timer,
  /** A federated client, according to its availability trace. */
  offline,
}

/** Begin, end, activity, and the node whose work, message or timer is awaited
 * (-1: none). */
export type Span = [number, number, Activity, number];

/** One node's activity over time, which is one row of the timeline. */
export interface Lane {
  node: number;
  spans?: Span[];
  /** Replaces `spans` if there are too many. One character per column: "-"
   * (idle), "!" (down), "_" (offline), or a letter for the share of computing,
   * from "A" (only waiting) to "Z" (only computing). */
  shades?: string;
  /** Comes with `shades`. One digit per column: the `Activity` that mainly
   * causes its waiting. */
  causes?: string;
}

export interface Lanes {
  from: number;
  to: number;
  lanes: Lane[];
}

/** Sequence number, kind, source (-1: none), node, begin, end, cause. For a
 * message, `source` sent it at `begin` and `node` received it at `end`. */
export type TrafficEvent = [
  number,
  number,
  number,
  number,
  number,
  number,
  number | null,
];

/** The messages and other events of a time range. */
export interface Traffic {
  from: number;
  to: number;
  total: number;
  messages: number;
  /** If false, `events` is an evenly spaced sample of the messages. */
  whole: boolean;
  events: TrafficEvent[];
}

/** Activity, awaited node, step, inbound messages in flight, last event. */
export type NodeState = [Activity, number, number, number, number | null];

/** The state of the nodes after one event, from the `moment` endpoint. If the
 * request lists nodes, `nodes` and `values` are parallel to that list. */
export interface RunState {
  event: number | null;
  time: number;
  nodes: NodeState[];
  values?: (number | null)[];
}

/** The states of a federated client, in the order in which they are counted. */
export const clientStates = [
  "offline",
  "available",
  "downloading",
  "training",
  "uploading",
] as const;
export type ClientState = (typeof clientStates)[number];

/** Why the server or a site stopped waiting for a client. */
export enum Outcome {
  /** It was still waiting when the recording ended. */
  open,
  delivered,
  late,
  dropped,
  crashed,
}

/** One client's part in one round. It downloads from `sent` to `received`,
 * trains until `trained`, and uploads until `end`. It is awaited until
 * `decided`. A null lies beyond the end of the recording. */
export interface Turn {
  node: number;
  round: number;
  sent: number;
  received: number | null;
  trained: number | null;
  end: number | null;
  decided: number | null;
  outcome: Outcome;
}

/** The clients of a federated run at one time. */
export interface Cohort {
  time: number;
  /** Parallel to `clientStates`. */
  counts: number[];
  round: number;
  /** The turns in the round, and those among them that are awaited. A late
   * client stays in the round until it stops working. */
  size: number;
  awaited: number;
  /** The turns among `size` that belong to earlier rounds. */
  overdue: number;
  /** Up to the request's `limit`, the awaited ones first. */
  turns: Turn[];
  /** The failed turns so far: their totals, and the latest, up to `limit`. */
  late: number;
  dropped: number;
  crashed: number;
  failures: Turn[];
  /** What these results lack. */
  notes: string[];
}

/** The clients of a federated run over time. All arrays are parallel. */
export interface Population {
  times: number[];
  /** Each is parallel to `clientStates`. */
  counts: number[][];
  /** The failed turns since the previous time. */
  late: number[];
  dropped: number[];
  crashed: number[];
}

/** One metric over time. All value arrays are parallel to `times`, with null
 * for a gap. The curve with a null `node` belongs to the whole run, or to the
 * joined model of a task with parts. */
export interface Curves {
  times: number[];
  curves: { node: number | null; values: (number | null)[] }[];
  /** Time, node and event of NaNs and infinities, which `curves` omits. */
  non_finite: [number, number | null, number][];
  /** Minimum, aggregate and maximum of the latest values of `count` nodes. `of`
   * names them, as in "clients" or "server 8". `aggregation` is "mean" or
   * "maximum". */
  spread: { of: string; count: number; aggregation: string } & Record<
    "low" | "middle" | "high",
    (number | null)[]
  >;
}

/** The fields of the protocol's own state, and those plotted as L2 norms. */
export interface StateFields {
  names: string[];
  norms: string[];
}

/** The `curves` endpoint accepts this prefix plus the name of a state field as
 * a metric. */
export const statePrefix = "state ";

export interface Layer {
  name: string;
  shape: number[];
  norm: number | null;
  min: number | null;
  max: number | null;
  /** The number of non-finite values. */
  no_numbers: number;
  histogram: number[];
  distance?: number | null;
  values?: (number | null)[];
}

/** A node's tensors. Unless `exact` is set, they come from the snapshot at
 * `event`, which may be earlier than the requested event. */
export interface Layers {
  event: number;
  step: number;
  exact: boolean;
  layers: Layer[];
}

export interface Predictions {
  event: number;
  exact: boolean;
  shape: number[];
  samples: {
    pixels: number[] | null;
    /** The text before the target token, for a language model. */
    context?: string;
    target: number | string;
    /** The top classes or tokens, as [label, probability]. */
    classes?: [number | string, number][];
    output?: number;
  }[];
  maps: {
    layer: string;
    height: number;
    width: number;
    maps: number[][];
  } | null;
}

/** An event as the debugger reports it. Unlike elsewhere in this API, `source`
 * and `destination` are node ids, not indices. */
export interface RunEvent {
  sequence: number;
  time: number;
  kind: string;
  source: number;
  destination: number;
  step: number;
  version: number;
  staleness: number | null;
  bytes: number;
  node_step: number;
  loss: number | null;
  norm: number | null;
  cause: number | null;
  sent: number | null;
}

export interface CommandResult {
  /** The current event after the command. */
  position: number;
  text: string;
  // The command's output in the format of `replay --json`.
  answer: Record<string, unknown> & { event?: RunEvent | null; note?: string };
}

/** Calls an endpoint. Throws the server's error message, or advice to restart
 * the server if it does not answer. */
export async function request<T>(endpoint: string, params: object): Promise<T> {
  const token = new URLSearchParams(location.search).get("token") ?? "";
  let response: Response;
  try {
    response = await fetch(`/api/1/${endpoint}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(params),
    });
  } catch {
    throw new Error(
      "Cannot reach the server. Restart caps_runtime viewer.",
    );
  }
  if (response.ok) return (await response.json()) as T;
  const text = await response.text();
  let message = text.trim();
  try {
    message = (JSON.parse(text) as { error: string }).error;
  } catch {
    // HTTP-level errors are plain text.
  }
  throw new Error(message);
}

/** Calls one endpoint with at most one request in flight. Of the requests made
 * in the meantime, only the latest is sent, so that dragging or zooming does
 * not build up a queue of outdated requests. */
export class CoalescingClient<T> {
  #busy = false;
  #pending: object | undefined;

  constructor(
    private readonly endpoint: string,
    private readonly onResponse: (response: T, params: object) => void,
    private readonly onError: (error: unknown) => void,
  ) {}

  request(params: object): void {
    this.#pending = params;
    if (!this.#busy) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#busy = true;
    while (this.#pending) {
      const params = this.#pending;
      this.#pending = undefined;
      try {
        const response = await request<T>(this.endpoint, params);
        this.onResponse(response, params);
      } catch (error) {
        this.onError(error);
      }
    }
    this.#busy = false;
  }
}
