import {
  request,
  CoalescingClient,
  type RunState,
  type Run,
  type RunEvent,
  type CommandResult,
} from "./api";
import type { Store, TimeWindow } from "./store";

/** Moves the states of the requested `nodes` to these nodes' indices. */
function byNode(moment: RunState, nodes: number[]): RunState {
  const states = nodes.map((node, i) => [node, moment.nodes[i]]);
  return { ...moment, nodes: Object.assign([], Object.fromEntries(states)) };
}

/** Navigates a recording: moves the playhead (the current time and event) and
 * the timeline's window (the visible time range). */
export class Cursor {
  #stateClient: CoalescingClient<RunState>;
  #busy = false;
  #queue: Promise<void> = Promise.resolve();

  constructor(private readonly store: Store) {
    this.#stateClient = new CoalescingClient<RunState>(
      "moment",
      (moment, params) => {
        const { playing, event, time } = this.store.state;
        const scrubbed = "time" in params;
        const { nodes } = params as { nodes?: number[] };
        this.store.set({ moment: nodes ? byNode(moment, nodes) : moment });
        // After a seek by time, the response tells the current event. After a
        // request by event, ask again if the user has moved on in the meantime.
        if (scrubbed && (playing || time === (params as { time: number }).time))
          this.store.set({ event: moment.event ?? this.start });
        else if (!scrubbed && event !== (moment.event ?? this.start))
          this.refresh();
      },
      this.onError,
    );
    store.subscribe((changed) => {
      const { population, forking } = store.state;
      if (
        changed.has("colorMetric") ||
        changed.has("population") ||
        (changed.has("node") && population) ||
        (changed.has("forking") && forking)
      )
        this.refresh();
    });
  }

  /** The position before the first event. */
  get start(): number {
    return this.store.state.run.first - 1;
  }

  onError = (error: unknown): void => {
    this.store.set({
      error: error instanceof Error ? error.message : String(error),
      playing: false,
    });
  };

  #requestState(position: { event: number } | { time: number }): void {
    const { recording, colorMetric, population, node } = this.store.state;
    // The states of 100,000 clients would take megabytes.
    const scope = population
      ? { nodes: node === null ? [] : [node] }
      : { metric: colorMetric };
    this.#stateClient.request({ recording, ...position, ...scope });
  }

  /** Fetches the nodes' states at the current event. */
  refresh(): void {
    const { event, run } = this.store.state;
    this.#requestState({ event: event >= run.first ? event : -1 });
  }

  /** Moves the playhead to `time`; the current event updates asynchronously. */
  scrub(time: number): void {
    const { run } = this.store.state;
    const target = Math.round(Math.min(Math.max(time, 0), run.end));
    this.store.set({ time: target, following: false });
    this.#requestState({ time: target });
  }

  /** Like `scrub`, but for playback. It does not round the time, so that the
   * small advances of slow playback add up. It is unrelated to the state
   * `following`, which tracks the end of a live run. */
  follow(time: number): void {
    this.store.set({ time });
    this.#requestState({ time: Math.floor(time) });
  }

  /** Seeks to an event. */
  async visit(event: number): Promise<void> {
    await this.command(event <= this.start ? "goto start" : `goto ${event}`);
  }

  /** Queues a debugger command to run after the previous one, because each
   * command starts at the event that the previous one reached. */
  command(line: string): Promise<CommandResult> {
    const result = this.#queue.then(() => this.#execute(line));
    this.#queue = result.then(
      () => undefined,
      () => undefined,
    );
    return result;
  }

  async #execute(line: string): Promise<CommandResult> {
    const { recording, event, run } = this.store.state;
    this.#busy = true;
    try {
      const result = await request<CommandResult>("command", {
        recording,
        event,
        line,
      });
      const target = result.answer.event;
      if (result.position !== event || target?.sequence === event)
        this.#moveTo(result, run);
      return result;
    } finally {
      this.#busy = false;
    }
  }

  /** Runs a command for a shortcut or button and shows errors in the header.
   * Dropped while another command runs, so that key repeats do not queue up. */
  async go(line: string): Promise<void> {
    if (this.#busy) return;
    try {
      const result = await this.command(line);
      if (result.answer.note) this.store.set({ error: result.answer.note });
      else this.store.set({ error: "" });
    } catch (error) {
      this.onError(error);
    }
  }

  #moveTo(result: CommandResult, run: Run): void {
    const time =
      (result.answer.event as RunEvent | null | undefined)?.time ?? 0;
    this.store.set({
      event: result.position,
      time,
      playing: false,
      following: false,
    });
    this.show(result.position < run.first ? 0 : time);
    this.refresh();
  }

  /** Pans the window to include `time`. */
  show(time: number): void {
    const [from, to] = this.store.state.window;
    if (time >= from && time <= to) return;
    const width = to - from;
    this.window([time - width / 4, time + (width * 3) / 4]);
  }

  /** Sets the visible range. It is at least 1 µs wide, and extends at most 2%
   * of the run's length beyond either end. */
  window([from, to]: TimeWindow): void {
    const { end } = this.store.state.run;
    const margin = end / 50;
    const width = Math.min(Math.max(to - from, 1000), end + 2 * margin);
    const begin = Math.min(Math.max(from, -margin), end + margin - width);
    this.store.set({ window: [Math.floor(begin), Math.ceil(begin + width)] });
  }

  /** Zooms by a factor around a time. */
  zoom(factor: number, around = this.store.state.time): void {
    const [from, to] = this.store.state.window;
    this.window([
      around - (around - from) * factor,
      around + (to - around) * factor,
    ]);
  }

  /** Shows an event's causal chain; null hides it. */
  async why(event: number | null = this.store.state.event): Promise<void> {
    const { recording, run } = this.store.state;
    if (event === null || event < run.first)
      return this.store.set({ chain: [] });
    try {
      const result = await request<CommandResult>("command", {
        recording,
        event,
        line: `why ${event} ${maxCauses}`,
      });
      const chain = (result.answer.chain as RunEvent[]).map(
        (cause) => cause.sequence,
      );
      this.store.set({ chain });
      chains.set(event, result.answer.chain as RunEvent[]);
    } catch (error) {
      this.onError(error);
    }
  }
}

/** A causal chain is cut off after this many events. */
export const maxCauses = 200;

/** Causal chains, keyed by their last event. */
export const chains = new Map<number, RunEvent[]>();
