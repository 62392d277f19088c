import { currentTheme } from "./theme";

export interface Label {
  name: string;
  step: number | undefined;
  color: string;
  halo: boolean;
}

/** Labels the node centered at (x, y), inside its circle or above a small one.
 * Large nodes also show their step. */
export function drawLabel(
  ctx: CanvasRenderingContext2D,
  x: number,
  y: number,
  radius: number,
  { name, step, color, halo }: Label,
): void {
  const theme = currentTheme();
  ctx.textAlign = "center";
  ctx.textBaseline = "middle";
  if (radius < 9) {
    ctx.font = `600 12px ${theme.font}`;
    ctx.fillStyle = theme.text;
    ctx.fillText(name, x, y - radius - 12);
    return;
  }
  ctx.font = `600 ${Math.round(Math.min(14, radius * 0.75))}px ${theme.font}`;
  if (halo) {
    ctx.strokeStyle = theme.background;
    ctx.lineWidth = 3;
    ctx.lineJoin = "round";
    ctx.strokeText(name, x, y + 0.5);
  }
  ctx.fillStyle = color;
  ctx.fillText(name, x, y + 0.5);
  if (radius < 18 || step === undefined) return;
  ctx.font = `11px ${theme.font}`;
  ctx.fillStyle = theme.muted;
  ctx.fillText(`step ${step}`, x, y + radius + 13);
}
