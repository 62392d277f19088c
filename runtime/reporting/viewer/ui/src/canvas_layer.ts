import { onThemeChange } from "./theme";

/** A canvas that fills its container at the device's pixel ratio. `redraw` runs
 * on resize and theme changes and must draw synchronously: resize observers run
 * after animation frame callbacks, so a deferred draw lets the browser paint
 * the old bitmap stretched to the new size. */
export class CanvasLayer {
  readonly canvas = document.createElement("canvas");
  width = 0;
  height = 0;
  #ctx: CanvasRenderingContext2D;

  constructor(container: HTMLElement, redraw: () => void) {
    container.append(this.canvas);
    this.#ctx = this.canvas.getContext("2d") as CanvasRenderingContext2D;
    new ResizeObserver(() => {
      this.width = container.clientWidth;
      this.height = container.clientHeight;
      redraw();
    }).observe(container);
    onThemeChange(redraw);
  }

  /** Clears the canvas and returns a context that uses CSS pixels. */
  clear(): CanvasRenderingContext2D {
    const scale = devicePixelRatio;
    const width = Math.round(this.width * scale);
    const height = Math.round(this.height * scale);
    if (this.canvas.width !== width || this.canvas.height !== height) {
      this.canvas.width = width;
      this.canvas.height = height;
    }
    this.#ctx.setTransform(scale, 0, 0, scale, 0, 0);
    this.#ctx.clearRect(0, 0, this.width, this.height);
    return this.#ctx;
  }
}
