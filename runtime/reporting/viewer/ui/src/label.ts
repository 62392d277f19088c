import { colours } from "./look";

export interface Label {
  name: string;
  step: number | undefined;
  ink: string;
  halo: boolean;
}

/** Names the node with its middle at x, y: in its circle, or above it if that
 * is too small; its step stands below a large one. */
export function drawLabel(
  pen: CanvasRenderingContext2D,
  x: number,
  y: number,
  radius: number,
  { name, step, ink, halo }: Label,
): void {
  const look = colours();
  pen.textAlign = "center";
  pen.textBaseline = "middle";
  if (radius < 9) {
    pen.font = `600 12px ${look.font}`;
    pen.fillStyle = look.ink;
    pen.fillText(name, x, y - radius - 12);
    return;
  }
  pen.font = `600 ${Math.round(Math.min(14, radius * 0.75))}px ${look.font}`;
  if (halo) {
    pen.strokeStyle = look.paper;
    pen.lineWidth = 3;
    pen.lineJoin = "round";
    pen.strokeText(name, x, y + 0.5);
  }
  pen.fillStyle = ink;
  pen.fillText(name, x, y + 0.5);
  if (radius < 18 || step === undefined) return;
  pen.font = `11px ${look.font}`;
  pen.fillStyle = look.quiet;
  pen.fillText(`step ${step}`, x, y + radius + 13);
}
