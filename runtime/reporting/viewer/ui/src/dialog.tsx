import type { ComponentChildren } from "preact";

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
  return (
    <div class="backdrop" onClick={close}>
      <div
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
