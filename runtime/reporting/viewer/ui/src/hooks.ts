// Preact hooks that connect components to the store and to the server.

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useReducer, useState } from "preact/hooks";
import { request, type CommandResult } from "./api";
import type { State, Store } from "./store";
import { onThemeChange } from "./theme";

/** Returns the state and rerenders when one of `keys` changes. */
export function useStore(store: Store, ...keys: (keyof State)[]): State {
  const [, rerender] = useReducer((renders: number) => renders + 1, 0);
  const rendered = store.state;
  useEffect(() => {
    // The state may have changed between rendering and subscribing.
    if (store.state !== rendered) rerender(0);
    return store.subscribe(
      (changed) => keys.some((key) => changed.has(key)) && rerender(0),
    );
  }, [store]);
  return store.state;
}

/** Rerenders when the theme changes. The component must never unmount, because
 * theme listeners cannot be removed. */
export function useTheme(): void {
  const [, rerender] = useReducer((renders: number) => renders + 1, 0);
  useEffect(() => onThemeChange(() => rerender(0)), []);
}

/** Returns an element's size in CSS pixels, and rerenders when it changes. */
export function useSize(element: RefObject<HTMLElement | null>) {
  const [size, setSize] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const target = element.current as HTMLElement;
    const observer = new ResizeObserver(() =>
      setSize({ width: target.clientWidth, height: target.clientHeight }),
    );
    observer.observe(target);
    return () => observer.disconnect();
  }, []);
  return size;
}

export interface CommandState {
  result: CommandResult | null;
  error: string;
}

/** Runs a debugger command at an event whenever an argument changes
 * (debounced). An empty `line` runs nothing. */
export function useCommand(
  recording: number,
  event: number,
  line: string,
): CommandState {
  const [response, setResponse] = useState<CommandState>({
    result: null,
    error: "",
  });
  useEffect(() => {
    let active = true;
    if (!line) return undefined;
    const timer = setTimeout(() => {
      request<CommandResult>("command", { recording, event, line }).then(
        (result) => active && setResponse({ result, error: "" }),
        (error: Error) =>
          active && setResponse({ result: null, error: error.message }),
      );
    }, 80);
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, [recording, event, line]);
  return line ? response : { result: null, error: "" };
}

/** Like `useCommand` at the current event; frozen during playback. */
export function useCommandAtCursor(store: Store, line: string): CommandState {
  const { recording, event, playing } = useStore(
    store,
    "recording",
    "event",
    "playing",
  );
  const [pausedEvent, setPausedEvent] = useState(event);
  if (!playing && pausedEvent !== event) setPausedEvent(event);
  return useCommand(recording, playing ? pausedEvent : event, line);
}

/** Runs `query` whenever the current event or `queryKey` changes, and after a
 * debugger command (debounced), except during playback. */
export function useQuery<T>(
  store: Store,
  queryKey: string,
  query: (state: State, event: number) => Promise<T>,
): { response: T | null; error: string } {
  const { recording, event, playing, commands } = useStore(
    store,
    "recording",
    "event",
    "playing",
    "commands",
    "pinned",
  );
  const [result, setResult] = useState<{ response: T | null; error: string }>({
    response: null,
    error: "",
  });
  useEffect(() => {
    if (playing) return undefined;
    let active = true;
    const timer = setTimeout(() => {
      // No state is recorded before the first event. Query after the last
      // node's start event instead, which gives every node's initial state.
      const { first, nodes } = store.state.run;
      query(store.state, event < first ? first + nodes.length - 1 : event).then(
        (response) => active && setResult({ response, error: "" }),
        (error: Error) =>
          active && setResult({ response: null, error: error.message }),
      );
    }, 80);
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, [recording, event, playing, commands, queryKey]);
  return result;
}
