import { useEffect, useReducer, useState } from "preact/hooks";
import { ask, type Told } from "./api";
import type { State, Store } from "./store";

/** Draws a component again when one of these parts of the state changes. */
export function useKeys(store: Store, ...keys: (keyof State)[]): State {
  const [, again] = useReducer((x: number) => x + 1, 0);
  const seen = store.state;
  useEffect(() => {
    // What changed between drawing and listening.
    if (store.state !== seen) again(0);
    return store.listen(
      (changed) => keys.some((key) => changed.has(key)) && again(0),
    );
  }, [store]);
  return store.state;
}

export interface Answer {
  told: Told | null;
  problem: string;
}

/** What a command of the prompt answers at an event; asked again when one of
 * the two changes, and at most every fifth of a second. */
export function useAnswer(
  recording: number,
  event: number,
  line: string,
): Answer {
  const [answer, set] = useState<Answer>({ told: null, problem: "" });
  useEffect(() => {
    let wanted = true;
    if (!line) return undefined;
    const later = setTimeout(() => {
      ask<Told>("command", { recording, event, line }).then(
        (told) => wanted && set({ told, problem: "" }),
        (problem: Error) =>
          wanted && set({ told: null, problem: problem.message }),
      );
    }, 80);
    return () => {
      wanted = false;
      clearTimeout(later);
    };
  }, [recording, event, line]);
  return line ? answer : { told: null, problem: "" };
}

/** As `useAnswer` where we are, but not while the run plays. */
export function useHere(store: Store, line: string): Answer {
  const { recording, event, playing } = useKeys(
    store,
    "recording",
    "event",
    "playing",
  );
  const [held, hold] = useState(event);
  if (!playing && held !== event) hold(event);
  return useAnswer(recording, playing ? held : event, line);
}

/** What somebody answers to a question about where we are; asked again when we
 * go elsewhere, or `about` changes, but not while the run plays. */
export function useAsked<T>(
  store: Store,
  about: string,
  question: (state: State, event: number) => Promise<T>,
): { answer: T | null; problem: string } {
  const { recording, event, playing } = useKeys(
    store,
    "recording",
    "event",
    "playing",
    "pinned",
  );
  const [told, tell] = useState<{ answer: T | null; problem: string }>({
    answer: null,
    problem: "",
  });
  useEffect(() => {
    if (playing) return undefined;
    let wanted = true;
    const later = setTimeout(() => {
      question(store.state, event).then(
        (answer) => wanted && tell({ answer, problem: "" }),
        (problem: Error) =>
          wanted && tell({ answer: null, problem: problem.message }),
      );
    }, 80);
    return () => {
      wanted = false;
      clearTimeout(later);
    };
  }, [recording, event, playing, about]);
  return told;
}
