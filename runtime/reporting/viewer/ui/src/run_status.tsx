import { useState } from "preact/hooks";
import type { Run } from "./api";
import { Dialog } from "./dialog";

/** A finished run's status and warnings; nothing for a clean run. */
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
          <button
            type="button"
            ref={(button) => button?.focus()}
            onClick={close}
          >
            Close
          </button>
        </Dialog>
      )}
    </>
  );
}
