import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** A modal dialog; Escape or a click outside closes it. */
export function Dialog({
  label,
  close,
  children,
}: {
  label: string;
  close: () => void;
  children: ComponentChildren;
}) {
  const dialog = useRef<HTMLDivElement>(null);
  // A browser honors `autofocus` only once per page.
  useLayoutEffect(() => {
    dialog.current?.querySelector<HTMLElement>("[autofocus]")?.focus();
  }, []);
  return (
    <div class="backdrop" onClick={close}>
      <div
        ref={dialog}
        tabIndex={-1}
        role="dialog"
        aria-modal="true"
        aria-label={label}
        onClick={(e) => e.stopPropagation()}
        onKeyDown={(e) => {
          if (e.key !== "Escape") return;
          e.stopPropagation();
          close();
        }}
      >
        {children}
      </div>
    </div>
  );
}
