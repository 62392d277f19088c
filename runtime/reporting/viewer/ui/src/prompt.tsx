import { useEffect, useRef, useState } from "preact/hooks";
import { ask, type Told } from "./api";
import { useKeys } from "./hooks";
import type { Store } from "./store";
import type { Walk } from "./walk";

/** Has its user name this place. */
export function askToMark(): void {
  const input = document.getElementById("prompt") as HTMLInputElement;
  input.value = "mark ";
  input.focus();
}

/** Places that have names. */
function Marks({
  store,
  walk,
  again,
}: {
  store: Store;
  walk: Walk;
  again: number;
}) {
  const { recording } = useKeys(store, "recording");
  const [marks, show] = useState<{ mark: string; event: number }[]>([]);
  useEffect(() => {
    ask<Told>("command", { recording, event: 0, line: "marks" })
      .then((x) => show(x.answer.marks as typeof marks))
      .catch(walk.fail);
  }, [recording, again]);
  if (marks.length === 0) return null;
  return (
    <p class="marks">
      {marks.map((x) => (
        <button
          type="button"
          title={`event ${x.event}`}
          onClick={() => void walk.go(`goto ${x.mark}`)}
        >
          {x.mark}
        </button>
      ))}
    </p>
  );
}

/** The commands of `caps_runtime replay`, from where we are. */
export function Prompt({ store, walk }: { store: Store; walk: Walk }) {
  const [marked, mark] = useState(0);
  const [answer, tell] = useState({ text: "", wrong: false });
  const [offered, offer] = useState<string[]>([]);
  const before = useRef<string[]>([]);
  const back = useRef(0);
  const input = useRef<HTMLInputElement>(null);

  const run = async () => {
    const line = input.current?.value.trim() ?? "";
    if (!line) return tell({ text: "", wrong: false });
    before.current.push(line);
    back.current = 0;
    offer([]);
    tell({ text: "…", wrong: false });
    try {
      const told = await walk.command(line);
      tell({ text: told?.text ?? "", wrong: false });
      if (line.startsWith("mark")) mark(marked + 1);
    } catch (problem) {
      tell({ text: (problem as Error).message, wrong: true });
    }
  };

  const complete = async (field: HTMLInputElement) => {
    const { recording } = store.state;
    const line = field.value;
    const { words } = await ask<{ words: string[] }>("words", {
      recording,
      line,
    });
    const start = line.slice(
      0,
      Math.max(line.lastIndexOf(" "), line.lastIndexOf("\t")) + 1,
    );
    let common = words[0] ?? "";
    for (const word of words)
      while (!word.startsWith(common)) common = common.slice(0, -1);
    if (start.length + common.length > line.length)
      field.value = start + common + (words.length === 1 ? " " : "");
    offer(words.length > 1 ? words : []);
  };

  const press = (e: KeyboardEvent) => {
    const field = e.currentTarget as HTMLInputElement;
    e.stopPropagation();
    if (e.key === "Enter") void run();
    else if (e.key === "Tab" && field.value && !e.shiftKey)
      void complete(field).catch(walk.fail);
    else if (e.key === "Escape") return field.blur();
    else if (e.key === "ArrowUp" || e.key === "ArrowDown") {
      const all = before.current;
      back.current = Math.min(
        all.length,
        Math.max(0, back.current + (e.key === "ArrowUp" ? 1 : -1)),
      );
      field.value = all[all.length - back.current] ?? "";
    } else return;
    e.preventDefault();
  };

  return (
    <section class="prompt">
      <Marks store={store} walk={walk} again={marked} />
      <label>
        <span aria-hidden="true">›</span>
        <input
          ref={input}
          id="prompt"
          aria-label="Command of the replay prompt"
          placeholder="until staleness > 4"
          spellcheck={false}
          autocomplete="off"
          onKeyDown={press}
        />
        <kbd>/</kbd>
      </label>
      {offered.length > 0 && (
        <p class="offered">{offered.slice(0, 60).join("  ")}</p>
      )}
      {answer.text && (
        <pre class={answer.wrong ? "problem" : ""} role="status">
          {answer.text}
        </pre>
      )}
    </section>
  );
}
