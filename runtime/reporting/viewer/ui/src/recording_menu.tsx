import { useEffect, useState } from "preact/hooks";
import { request, type SavedFork } from "./api";
import type { Cursor } from "./cursor";
import { folderOf, formatTime, recordingName } from "./format";
import type { Store } from "./store";

/** Names the current run. If there are others, it is a menu of the open
 * recordings, and of the run's forks on disk that are not open yet. */
export function RecordingMenu({
  store,
  cursor,
  open,
}: {
  store: Store;
  cursor: Cursor;
  open: (recording: number) => void;
}) {
  const { run, recordings, recording } = store.state;
  const [saved, setSaved] = useState<SavedFork[]>([]);
  useEffect(() => {
    let active = true;
    setSaved([]);
    request<{ forks: SavedFork[] }>("forks", { recording })
      .then(
        ({ forks }) =>
          active && setSaved(forks.filter((x) => x.recording === null)),
      )
      .catch(cursor.onError);
    return () => {
      active = false;
    };
  }, [recording]);
  const choose = (value: string) => {
    if (!saved.some(({ file }) => file === value)) return open(Number(value));
    request<{ recording: number }>("open_fork", { recording, file: value })
      .then((opened) => open(opened.recording))
      .catch(cursor.onError);
  };
  if (recordings.length + saved.length === 1)
    return <h1 title={run.file}>{run.name}</h1>;
  return (
    <select
      aria-label="Recording"
      value={recording}
      onChange={(e) => choose(e.currentTarget.value)}
    >
      {recordings.map((entry, i) => (
        <option value={i} title={entry.file}>
          {recordingName(recordings, i)}
        </option>
      ))}
      {saved.length > 0 && (
        <optgroup label="Saved forks">
          {saved.map(({ file, settings, time }) => (
            <option value={file} title={folderOf(file)}>
              {settings.join(", ") || "unchanged fork"} at {formatTime(time)}
            </option>
          ))}
        </optgroup>
      )}
    </select>
  );
}
