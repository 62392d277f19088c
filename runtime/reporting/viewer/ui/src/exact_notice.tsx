import { request } from "./api";
import type { Cursor } from "./cursor";
import type { Store } from "./store";

/** Says that a node's state is that of an earlier snapshot, or shows why there
 * is none, and offers to turn the debugger's `exact` on. */
export function ExactNotice({
  store,
  cursor,
  response,
  error,
}: {
  store: Store;
  cursor: Cursor;
  response: { event: number; exact: boolean } | null;
  error: string;
}) {
  if (!error && (!response || response.exact)) return null;
  const { recording, capabilities } = store.state;
  const reexecute = () =>
    void request("command", { recording, event: 0, line: "exact on" })
      .then(() => store.set({ commands: store.state.commands + 1 }))
      .catch(cursor.onError);
  return (
    <p class="muted">
      {error
        ? `${error}. `
        : `Showing the snapshot at event ${response?.event}. `}
      {capabilities.exact && (
        <button type="button" class="link" onClick={reexecute}>
          Re-execute for the exact state
        </button>
      )}
    </p>
  );
}
