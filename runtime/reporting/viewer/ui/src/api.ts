// Types and client of the HTTP API, documented in ../../README.md. Times are
// nanoseconds of simulated or elapsed time; nodes are indices into `Run.nodes`.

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
  /** Changes when the recording parts of a multi-process run are merged. */
  edition: number;
  state: LoadState;
  events: number;
  end: number;
  /** The median time per gradient. */
  pace: number;
  /** When the first three steps, or federated rounds, have ended. */
  opening: number;
  /** Node, and its mean compute time over the median node's; slowest first. */
  stragglers: [number, number][];
  kinds: string[];
  metrics: string[];
}

export interface Run extends RunProgress {
  name: string;
  file: string;
  scenario: Record<string, string>;
  clock: string;
  seed: string;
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
  /** False for a launched program, which keeps its model to itself. */
  has_model: boolean;
  first: number;
  nodes: RunNode[];
  edges: Edge[];
}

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

/** Optional features of the server. */
export interface Capabilities {
  exact: boolean;
  fork: boolean;
  tour: boolean;
  predict: boolean;
}

export enum Activity {
  idle,
  computing,
  waiting,
  down,
}

/** Begin, end, activity, and the awaited node (-1: none). */
export type Span = [number, number, Activity, number];

export interface Lane {
  node: number;
  spans?: Span[];
  /** Replaces `spans` if there are too many. One character per column: "A"
   * (waiting) to "Z" (computing), "-" (idle) or "!" (down). */
  shades?: string;
}

export interface Lanes {
  from: number;
  to: number;
  lanes: Lane[];
}

/** Sequence number, kind, source (-1: none), node, begin, end, cause. */
export type TrafficEvent = [
  number,
  number,
  number,
  number,
  number,
  number,
  number | null,
];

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

/** The state of all nodes after one event, from the `moment` endpoint. */
export interface RunState {
  event: number | null;
  time: number;
  nodes: NodeState[];
  values?: (number | null)[];
}

export interface Curves {
  times: number[];
  curves: { node: number | null; values: (number | null)[] }[];
  /** Time, node and event of NaNs and infinities, which `curves` omits. */
  non_finite: [number, number | null, number][];
  /** Minimum, median and maximum of the latest values of `count` nodes. `of`
   * names them, as in "clients" or "server 8". */
  spread: { of: string; count: number } & Record<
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
  position: number;
  text: string;
  // The command's output in the format of `replay --json`.
  answer: Record<string, unknown> & { event?: RunEvent | null; note?: string };
}

export class ConnectionError extends Error {}

/** Calls the endpoint named `view`. Throws the server's error message, or a
 * `ConnectionError` if the server does not answer. */
export async function request<T>(view: string, params: object): Promise<T> {
  const token = new URLSearchParams(location.search).get("token") ?? "";
  let response: Response;
  try {
    response = await fetch(`/api/1/${view}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(params),
    });
  } catch {
    throw new ConnectionError(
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
 * in the meantime, only the latest is sent. */
export class CoalescingClient<T> {
  #busy = false;
  #pending: object | undefined;

  constructor(
    private readonly view: string,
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
        const response = await request<T>(this.view, params);
        this.onResponse(response, params);
      } catch (error) {
        this.onError(error);
      }
    }
    this.#busy = false;
  }
}
