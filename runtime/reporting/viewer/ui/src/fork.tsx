// The dialog that starts a fork: a new run that continues the current one from
// the selected event, with other settings.

import { useEffect, useState } from "preact/hooks";
import { request, type Scenario } from "./api";
import { Dialog } from "./dialog";
import { suggestions } from "./fork_suggestions";
import { useStore } from "./hooks";
import type { Store } from "./store";
import { formatTime } from "./format";

/** Opens the dialog, and holds the playhead at the current event. */
export function openForkDialog(store: Store): void {
  const { capabilities, playing, moment, time } = store.state;
  if (!capabilities.fork) return;
  store.set({
    forking: true,
    playing: false,
    following: false,
    // During playback, the time runs ahead of the event.
    time: playing ? (moment?.time ?? 0) : time,
  });
}

/** Branches the recording at the current event, with new settings. */
export function ForkDialog({
  store,
  open,
}: {
  store: Store;
  open: (recording: number, event: number) => Promise<void>;
}) {
  const { forking } = useStore(store, "forking", "event");
  const [text, setText] = useState("");
  const [error, setError] = useState("");
  const [busy, setBusy] = useState(false);
  const [scenario, setScenario] = useState<Scenario | null>(null);
  const { recording, event, time, run } = store.state;
  useEffect(() => {
    setScenario(null);
    setError("");
    if (forking)
      request<Scenario>("scenario", { recording, event })
        .then(setScenario)
        .catch((failure: Error) => setError(failure.message));
  }, [forking]);
  if (!forking) return null;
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
      setText("");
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
        {event < run.first
          ? "Repeat this run from its start"
          : `Start a new run from event ${event}, at ${formatTime(time)},`}{" "}
        with these scenario overrides:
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
        {(scenario ? suggestions(store.state, scenario) : []).map(({ name, setting }) => (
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
