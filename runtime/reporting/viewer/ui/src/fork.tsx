// The dialog that starts a fork: a new run that continues the current one from
// the selected event, with other settings.

import { useState } from "preact/hooks";
import { request } from "./api";
import { Dialog } from "./dialog";
import { useStore } from "./hooks";
import type { Store } from "./store";
import { formatTime, nodeName } from "./format";

interface Preset {
  name: string;
  setting: string;
}

/** Returns common scenario overrides for the selected node. */
function presets({ run, node, time }: Store["state"]): Preset[] {
  const id = (index: number | undefined) => run.nodes[index ?? 0]?.id ?? 0;
  const nodeId = id(node ?? 0);
  const name = nodeName(run, node ?? 0);
  const edge = run.edges.find(([from]) => from === (node ?? 0));
  const crashMs = Math.ceil(time / 1e6) + 1;
  // The fork of a real-clock run takes its latencies from a trace of the
  // measured ones, so a preset that sets a latency must clear that trace.
  const hasTrace = run.clock === "real";
  return [
    { name: "20% message loss", setting: "link.message_loss=0.2" },
    {
      name: "20 ms latency on all links",
      setting: `link.latency="20ms"${hasTrace ? '\nlink.trace=""' : ""}`,
    },
    ...(edge
      ? [
          {
            name: "50 ms latency on one link",
            setting: `edge=[{from=${id(edge[0])}, to=${id(edge[1])}, latency="50ms"${hasTrace ? ', trace=""' : ""}}]`,
          },
        ]
      : []),
    {
      name: `${name} is four times slower`,
      setting: `node=[{id=${nodeId}, slowdown=4}]`,
    },
    {
      name: `${name} crashes`,
      setting: `fault=[{node=${nodeId}, at="${crashMs}ms"}]`,
    },
    { name: "different learning rate", setting: "optimizer.lr=0.01" },
  ];
}

/** Branches the recording at the current event, with new settings. */
export function ForkDialog({
  store,
  open,
}: {
  store: Store;
  open: (recording: number, event: number) => Promise<void>;
}) {
  const { forking } = useStore(store, "forking");
  const [text, setText] = useState("");
  const [error, setError] = useState("");
  const [busy, setBusy] = useState(false);
  if (!forking) return null;
  const { recording, event, time } = store.state;
  const close = () => store.set({ forking: false });
  const submit = async () => {
    const settings = text
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean);
    setBusy(true);
    setError("");
    try {
      const params = { recording, event, settings };
      const response = await request<{ recording: number }>("fork", params);
      close();
      await open(response.recording, event);
    } catch (failure) {
      setError((failure as Error).message);
    }
    setBusy(false);
  };
  return (
    <Dialog label="Fork" close={close}>
      <h2>Fork this run</h2>
      <p>
        Start a new run from event {event}, at {formatTime(time)}, with these
        scenario overrides:
      </p>
      <textarea
        aria-label="Overrides, one per line"
        rows={4}
        autofocus
        spellcheck={false}
        placeholder="link.message_loss=0.2"
        value={text}
        onInput={(e) => setText(e.currentTarget.value)}
      />
      <p class="presets">
        {presets(store.state).map(({ name, setting }) => (
          <button
            type="button"
            class="link"
            title={setting}
            onClick={() => setText(text ? `${text}\n${setting}` : setting)}
          >
            {name}
          </button>
        ))}
      </p>
      {error && <p class="error">{error}</p>}
      <button
        type="button"
        class="play"
        disabled={busy || !text.trim()}
        onClick={() => void submit()}
      >
        {busy ? "Starting…" : "Run"}
      </button>{" "}
      <button type="button" onClick={close}>
        Cancel
      </button>
    </Dialog>
  );
}
