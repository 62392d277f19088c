import {
  ask,
  Asker,
  type Moment,
  type Run,
  type RunEvent,
  type Told,
} from "./api";
import type { Store, Window } from "./store";

/** Goes through the run: whatever moves the playhead is a method of this. */
export class Walk {
  #moment: Asker<Moment>;
  #busy = false;
  #last: Promise<void> = Promise.resolve();

  constructor(private readonly store: Store) {
    this.#moment = new Asker<Moment>(
      "moment",
      (moment, question) => {
        const { playing, event, time } = this.store.state;
        const scrubbed = "time" in question;
        this.store.set({ moment });
        if (
          scrubbed &&
          (playing || time === (question as { time: number }).time)
        )
          this.store.set({ event: moment.event ?? this.start });
        else if (!scrubbed && event !== (moment.event ?? this.start))
          this.look();
      },
      this.fail,
    );
    store.listen((changed) => {
      if (changed.has("colour")) this.look();
    });
  }

  get start(): number {
    return this.store.state.run.first - 1;
  }

  fail = (problem: unknown): void => {
    this.store.set({
      problem: problem instanceof Error ? problem.message : String(problem),
      playing: false,
    });
  };

  /** Asks what every node is at where we are. */
  look(): void {
    const { recording, event, colour } = this.store.state;
    this.#moment.ask({
      recording,
      event: event >= this.store.state.run.first ? event : -1,
      metric: colour,
    });
  }

  /** Moves the playhead to a time: the event handled last by then follows. */
  scrub(time: number): void {
    const { recording, run, colour } = this.store.state;
    const there = Math.round(Math.min(Math.max(time, 0), run.end));
    this.store.set({ time: there, following: false });
    this.#moment.ask({ recording, time: there, metric: colour });
  }

  /** While the run plays: as `scrub`, without rounding the playhead. */
  follow(time: number): void {
    const { recording, colour } = this.store.state;
    this.store.set({ time });
    this.#moment.ask({ recording, time: Math.floor(time), metric: colour });
  }

  /** Goes to an event, given its time if that is known. */
  async visit(event: number): Promise<void> {
    await this.command(event <= this.start ? "goto start" : `goto ${event}`);
  }

  /** Gives a command of the prompt from where the one before has led. */
  command(line: string): Promise<Told> {
    const told = this.#last.then(() => this.#give(line));
    this.#last = told.then(
      () => undefined,
      () => undefined,
    );
    return told;
  }

  async #give(line: string): Promise<Told> {
    const { recording, event, run } = this.store.state;
    this.#busy = true;
    try {
      const told = await ask<Told>("command", { recording, event, line });
      const there = told.answer.event;
      if (told.position !== event || there?.sequence === event)
        this.#arrive(told, run);
      return told;
    } finally {
      this.#busy = false;
    }
  }

  /** A command that a key or button gives: what goes wrong is shown on top.
   * Who holds a key down goes no faster than the program. */
  async go(line: string): Promise<void> {
    if (this.#busy) return;
    try {
      const told = await this.command(line);
      if (told.answer.note) this.store.set({ problem: told.answer.note });
      else this.store.set({ problem: "" });
    } catch (problem) {
      this.fail(problem);
    }
  }

  #arrive(told: Told, run: Run): void {
    const time = (told.answer.event as RunEvent | null | undefined)?.time ?? 0;
    this.store.set({
      event: told.position,
      time,
      playing: false,
      following: false,
    });
    this.show(told.position < run.first ? 0 : time);
    this.look();
  }

  /** Moves the window so that a time is in it. */
  show(time: number): void {
    const [from, to] = this.store.state.window;
    if (time >= from && time <= to) return;
    const width = to - from;
    this.window([time - width / 4, time + (width * 3) / 4]);
  }

  /** Shows a part of the run, no smaller than a microsecond. */
  window([from, to]: Window): void {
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

  /** Shows the causes of an event, or forgets them. */
  async why(event: number | null = this.store.state.event): Promise<void> {
    const { recording, run } = this.store.state;
    if (event === null || event < run.first)
      return this.store.set({ chain: [] });
    try {
      const told = await ask<Told>("command", {
        recording,
        event,
        line: `why ${event} 200`,
      });
      const chain = (told.answer.chain as RunEvent[]).map((x) => x.sequence);
      this.store.set({ chain });
      chains.set(event, told.answer.chain as RunEvent[]);
    } catch (problem) {
      this.fail(problem);
    }
  }
}

/** Chains of causes by their last event. */
export const chains = new Map<number, RunEvent[]>();
