import { useState } from "preact/hooks";
import type { Run } from "./api";
import { Dialog } from "./dialog";

/** A button in the header with a finished run's status, which opens a dialog
 * with its warnings. Shows nothing for a live run, or for a clean one. */
export function RunStatus({ ended }: Pick<Run, "ended">) {
  const [open, setOpen] = useState(false);
  if (!ended?.status) return null;
  const { status, text, warnings = [] } = ended;
  const count = warnings.length;
  if (status === "ok" && count === 0) return null;
  const close = () => setOpen(false);
  return (
    <>
      <button type="button" class="run-status" onClick={() => setOpen(true)}>
        {status}
        {count > 0 && `, ${count} ${count === 1 ? "warning" : "warnings"}`}
      </button>
      {open && (
        <Dialog label="Run status" close={close}>
          <h2>Status: {status}</h2>
          <ul class="run-warnings">
            {text && <li>{text}</li>}
            {warnings.map((warning) => (
              <li>{warning}</li>
            ))}
          </ul>
          <button type="button" autofocus onClick={close}>
            Close
          </button>
        </Dialog>
      )}
    </>
  );
}
