/** Distance per press of an arrow key, in CSS pixels. */
const keyStep = 32;

/** Makes `handle` resize `panel`, which lies to its right (`width`) or below it
 * (`height`). The size goes to the CSS property `name` of the body, and
 * page.css limits it. A double click restores the default. */
export function installSplitter(
  handle: HTMLElement,
  panel: HTMLElement,
  dimension: "width" | "height",
  name: string,
): void {
  const isWidth = dimension === "width";
  const { style } = document.body;
  const size = () => panel.getBoundingClientRect()[dimension];
  const resize = (pixels: number) => style.setProperty(name, `${pixels}px`);
  const position = (e: PointerEvent) => (isWidth ? e.clientX : e.clientY);
  handle.tabIndex = 0;
  handle.title = "Drag to resize";
  handle.setAttribute("role", "separator");
  handle.setAttribute("aria-orientation", isWidth ? "vertical" : "horizontal");
  let farEdge = 0;
  handle.addEventListener("pointerdown", (e) => {
    e.preventDefault();
    handle.setPointerCapture(e.pointerId);
    farEdge = position(e) + size();
  });
  handle.addEventListener("pointermove", (e) => {
    if (handle.hasPointerCapture(e.pointerId)) resize(farEdge - position(e));
  });
  handle.addEventListener("dblclick", () => style.removeProperty(name));
  handle.addEventListener("keydown", (e) => {
    const keys = isWidth
      ? ["ArrowLeft", "ArrowRight"]
      : ["ArrowUp", "ArrowDown"];
    if (!keys.includes(e.key)) return;
    e.stopPropagation();
    resize(size() + (e.key === keys[0] ? keyStep : -keyStep));
  });
}
