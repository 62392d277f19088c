// The debugger prompt in the sidebar, with history, completion and bookmarks.

import { useEffect, useRef, useState } from "preact/hooks";
import { request, type CommandResult } from "./api";
import { formatTime, recordingName } from "./format";
import { useStore } from "./hooks";
import type { Store } from "./store";
import type { Cursor } from "./cursor";

/** Focuses the prompt with a `mark` command to complete. */
export function promptForBookmark(): void {
  const input = document.getElementById("prompt") as HTMLInputElement;
  input.value = "mark ";
  input.focus();
}

/** One button per bookmark. */
function Bookmarks({
  store,
  cursor,
  revision,
}: {
  store: Store;
  cursor: Cursor;
  revision: number;
}) {
  const { recording } = useStore(store, "recording");
  const [marks, setMarks] = useState<{ mark: string; event: number }[]>([]);
  useEffect(() => {
    request<CommandResult>("command", { recording, event: 0, line: "marks" })
      .then((result) => setMarks(result.answer.marks as typeof marks))
      .catch(cursor.onError);
  }, [recording, revision]);
  if (marks.length === 0) return null;
  return (
    <p class="marks">
      {marks.map((bookmark) => (
        <button
          type="button"
          title={`event ${bookmark.event}`}
          onClick={() => void cursor.go(`goto ${bookmark.mark}`)}
        >
          {bookmark.mark}
        </button>
      ))}
    </p>
  );
}

/** Returns the first match of an `until` command in the whole recording. */
async function firstMatch(recording: number, line: string) {
  const params = { recording, event: 0, line };
  const { position, answer } = await request<CommandResult>("command", params);
  return answer.found ? position : null;
}

/** Executes the commands that concern several recordings, which the server's
 * debugger does not know. Returns their output, or null for other commands. */
async function branchCommand(
  store: Store,
  switchTo: (recording: number) => Promise<void>,
  line: string,
): Promise<string | null> {
  const { recordings, recording } = store.state;
  const [command, argument] = line.split(/\s+/);
  const label = (i: number) => `${i + 1}: ${recordingName(recordings, i)}`;
  if (command === "fork") return "Press f, or click Fork, to fork the run here.";
  if (command === "compare") {
    if (recordings.length === 1) throw new Error("There is no other branch.");
    store.set({ expanded: true });
    return "The charts overlay all branches. Press c to shrink them again.";
  }
  if (command !== "branch") return null;
  if (argument === undefined)
    return recordings
      .map((_, i) => `${i === recording ? "*" : " "} ${label(i)}`)
      .join("\n");
  const next = Number(argument) - 1;
  if (!recordings[next])
    throw new Error(`branch: expected a number from 1 to ${recordings.length}`);
  await switchTo(next);
  return `branch ${label(next)}, at ${formatTime(store.state.time)}`;
}

/** Output with more lines may extend over the charts while the prompt has the
 * focus, because the debugger formats it for a terminal. */
const maxNarrowLines = 4;

/** Runs `caps_runtime replay` commands at the current event. */
export function Prompt({
  store,
  cursor,
  switchTo,
}: {
  store: Store;
  cursor: Cursor;
  switchTo: (recording: number) => Promise<void>;
}) {
  const [revision, setRevision] = useState(0);
  const [output, setOutput] = useState({ text: "", isError: false });
  const [completions, setCompletions] = useState<string[]>([]);
  const [earlierMatch, setEarlierMatch] = useState<number | null>(null);
  const history = useRef<string[]>([]);
  const historyOffset = useRef(0);
  const input = useRef<HTMLInputElement>(null);

  // The output describes one recording, so it must not outlast a switch.
  useEffect(
    () =>
      store.subscribe((changed) => {
        if (!changed.has("recording")) return;
        setOutput({ text: "", isError: false });
        setEarlierMatch(null);
      }),
    [],
  );

  const run = async () => {
    const line = input.current?.value.trim() ?? "";
    setEarlierMatch(null);
    if (!line) return setOutput({ text: "", isError: false });
    history.current.push(line);
    historyOffset.current = 0;
    setCompletions([]);
    setOutput({ text: "…", isError: false });
    try {
      const text = await branchCommand(store, switchTo, line);
      if (text !== null) return setOutput({ text, isError: false });
      const { recording, event } = store.state;
      const result = await cursor.command(line);
      setOutput({ text: result?.text ?? "", isError: false });
      store.set({ commands: store.state.commands + 1 });
      if (line.startsWith("mark")) setRevision(revision + 1);
      // `until` searches only forward, so point out an earlier match.
      if (/^until\s/.test(line) && event > cursor.start) {
        const first = await firstMatch(recording, line);
        if (first !== null && first < result.position) setEarlierMatch(first);
      }
    } catch (error) {
      setOutput({ text: (error as Error).message, isError: true });
    }
  };

  const complete = async (field: HTMLInputElement) => {
    const { recording } = store.state;
    const line = field.value;
    const { words } = await request<{ words: string[] }>("words", {
      recording,
      line,
    });
    const start = line.slice(
      0,
      Math.max(line.lastIndexOf(" "), line.lastIndexOf("\t")) + 1,
    );
    // As in a shell, complete up to the common prefix of all candidates.
    let common = words[0] ?? "";
    for (const word of words)
      while (!word.startsWith(common)) common = common.slice(0, -1);
    if (start.length + common.length > line.length)
      field.value = start + common + (words.length === 1 ? " " : "");
    setCompletions(words.length > 1 ? words : []);
  };

  const onKeyDown = (e: KeyboardEvent) => {
    const field = e.currentTarget as HTMLInputElement;
    // Typing must not trigger the page's shortcuts.
    e.stopPropagation();
    if (e.key === "Enter") void run();
    else if (e.key === "Tab" && field.value && !e.shiftKey)
      void complete(field).catch(cursor.onError);
    else if (e.key === "Escape") return field.blur();
    else if (e.key === "ArrowUp" || e.key === "ArrowDown") {
      const all = history.current;
      historyOffset.current = Math.min(
        all.length,
        Math.max(0, historyOffset.current + (e.key === "ArrowUp" ? 1 : -1)),
      );
      field.value = all[all.length - historyOffset.current] ?? "";
    } else return;
    e.preventDefault();
  };

  return (
    <section class="prompt">
      <Bookmarks store={store} cursor={cursor} revision={revision} />
      <label>
        <span aria-hidden="true">›</span>
        <input
          ref={input}
          id="prompt"
          aria-label="Debugger command"
          placeholder="until staleness > 4"
          spellcheck={false}
          autocomplete="off"
          // A command starts from the event on the screen.
          onFocus={() => store.set({ playing: false, following: false })}
          onKeyDown={onKeyDown}
        />
        <kbd>/</kbd>
      </label>
      {completions.length > 0 && (
        <p class="completions">{completions.slice(0, 60).join("  ")}</p>
      )}
      {output.text && (
        <pre
          class={
            output.isError
              ? "error"
              : output.text.trim().split("\n").length > maxNarrowLines
                ? "long"
                : ""
          }
          role="status"
          tabIndex={-1}
        >
          {output.text}
        </pre>
      )}
      {earlierMatch !== null && (
        <p class="earlier-match muted">
          The run's first match is earlier:{" "}
          <button
            type="button"
            class="link"
            onClick={() => void cursor.go(`goto ${earlierMatch}`)}
          >
            event {earlierMatch}
          </button>
        </p>
      )}
    </section>
  );
}
