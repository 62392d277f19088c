import { useState } from "preact/hooks";
import { ask } from "./api";
import { Dialog } from "./dialog";
import { useKeys } from "./hooks";
import type { Store } from "./store";
import { timeText } from "./text";

interface Idea {
  name: string;
  setting: string;
}

/** What people ask first, as settings of a scenario. */
function ideas({ run, node, time }: Store["state"]): Idea[] {
  const id = (place: number | undefined) => run.nodes[place ?? 0]?.id ?? 0;
  const who = id(node ?? 0);
  const edge = run.edges.find(([from]) => from === (node ?? 0));
  const soon = Math.ceil(time / 1e6) + 1;
  return [
    { name: "every fifth message is lost", setting: "link.drop=0.2" },
    { name: "all messages take 20 ms", setting: 'link.latency="20ms"' },
    ...(edge
      ? [
          {
            name: `one link takes 50 ms`,
            setting: `edge=[{from=${id(edge[0])}, to=${id(edge[1])}, latency="50ms"}]`,
          },
        ]
      : []),
    {
      name: `node ${who} is four times slower`,
      setting: `node=[{id=${who}, factor=4}]`,
    },
    {
      name: `node ${who} dies`,
      setting: `fault=[{node=${who}, at="${soon}ms"}]`,
    },
    { name: "another learning rate", setting: "optimizer.lr=0.01" },
  ];
}

/** What if, from here on, something had been different? */
export function Fork({
  store,
  open,
}: {
  store: Store;
  open: (recording: number, event: number) => Promise<void>;
}) {
  const { forking } = useKeys(store, "forking");
  const [text, write] = useState("");
  const [problem, tell] = useState("");
  const [busy, wait] = useState(false);
  if (!forking) return null;
  const { recording, event, time } = store.state;
  const close = () => store.set({ forking: false });
  const begin = async () => {
    const settings = text
      .split("\n")
      .map((x) => x.trim())
      .filter(Boolean);
    wait(true);
    tell("");
    try {
      const question = { recording, event, settings };
      const answer = await ask<{ recording: number }>("fork", question);
      close();
      await open(answer.recording, event);
    } catch (x) {
      tell((x as Error).message);
    }
    wait(false);
  };
  return (
    <Dialog label="Fork" close={close}>
      <h2>What if?</h2>
      <p>
        A new run goes on from event {event}, at {timeText(time)}, with these
        settings of its scenario:
      </p>
      <textarea
        aria-label="Settings, one a line"
        rows={4}
        autofocus
        spellcheck={false}
        placeholder="link.drop=0.2"
        value={text}
        onInput={(e) => write(e.currentTarget.value)}
      />
      <p class="ideas">
        {ideas(store.state).map(({ name, setting }) => (
          <button
            type="button"
            class="link"
            title={setting}
            onClick={() => write(text ? `${text}\n${setting}` : setting)}
          >
            {name}
          </button>
        ))}
      </p>
      {problem && <p class="problem">{problem}</p>}
      <button
        type="button"
        class="play"
        disabled={busy || !text.trim()}
        onClick={() => void begin()}
      >
        {busy ? "Going there…" : "Run"}
      </button>{" "}
      <button type="button" onClick={close}>
        Cancel
      </button>
    </Dialog>
  );
}
