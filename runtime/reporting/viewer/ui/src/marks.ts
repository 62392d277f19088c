import { Doing } from "./api";
import type { Spot } from "./layout";
import { colours, shade, type Look } from "./look";

type Pen = CanvasRenderingContext2D;

/** What a node does, whom it waits for (-1: nobody), and how much of that is
 * done, -1 if that is not known. */
export type Activity = [Doing, number, number];

function circle(pen: Pen, { x, y }: Spot, radius: number): void {
  pen.beginPath();
  pen.arc(x, y, radius, 0, 2 * Math.PI);
}

function toneOf(look: Look, what: Doing): string {
  const tones = [look.idle, look.computing, look.waiting, look.down];
  return tones[what] ?? look.idle;
}

/** A ring around what is chosen, or pointed at. */
export function drawChoice(
  pen: Pen,
  spot: Spot,
  radius: number,
  chosen: boolean,
): void {
  const look = colours();
  pen.strokeStyle = chosen ? look.accent : look.faint;
  pen.lineWidth = 2;
  circle(pen, spot, radius + 4);
  pen.stroke();
}

/** A node by what it does, or (`share` from 0 to 1, null for none) by the value
 * of a metric. Returns the colour in which its name can be read. */
export function drawNode(
  pen: Pen,
  spot: Spot,
  r: number,
  [what, , done]: Activity,
  share: number | null | undefined,
): string {
  const look = colours();
  const { x, y } = spot;
  let ink = look.ink;
  pen.fillStyle = look.paper;
  circle(pen, spot, r);
  pen.fill();
  if (share !== undefined) {
    if (share !== null) {
      pen.fillStyle = shade(share);
      pen.fill();
      ink = share > 0.55 ? "#111" : "#fff";
    }
  } else if (what === Doing.computing) {
    // What is done of a gradient is full, the rest pale.
    pen.globalAlpha = 0.25;
    pen.fillStyle = look.computing;
    pen.fill();
    pen.globalAlpha = 1;
    if (done >= 0) {
      const begin = -Math.PI / 2;
      pen.beginPath();
      pen.moveTo(x, y);
      pen.arc(x, y, r, begin, begin + 2 * Math.PI * Math.min(done, 1));
      pen.fill();
    }
  }
  pen.strokeStyle = toneOf(look, what);
  pen.lineWidth = r > 8 ? 2.5 : 1.5;
  circle(pen, spot, r);
  if (share === undefined || r > 8) pen.stroke();
  if (what === Doing.down) {
    pen.beginPath();
    pen.moveTo(x - r * 0.7, y - r * 0.7);
    pen.lineTo(x + r * 0.7, y + r * 0.7);
    pen.stroke();
  }
  return ink;
}

/** Many nodes as one circle: the parts of it that do the same, or their mean
 * share of a metric; and how many they are. */
export function drawGroup(
  pen: Pen,
  spot: Spot,
  r: number,
  doing: Doing[],
  share: number | null | undefined,
): void {
  const look = colours();
  const { x, y } = spot;
  pen.fillStyle =
    share === undefined || share === null ? look.paper : shade(share);
  circle(pen, spot, r);
  pen.fill();
  let begin = -Math.PI / 2;
  pen.lineWidth = Math.max(3, r * 0.3);
  for (const what of [Doing.computing, Doing.waiting, Doing.idle, Doing.down]) {
    const part = doing.filter((z) => z === what).length / doing.length;
    if (part === 0) continue;
    pen.strokeStyle = toneOf(look, what);
    pen.beginPath();
    pen.arc(x, y, r, begin, begin + 2 * Math.PI * part);
    pen.stroke();
    begin += 2 * Math.PI * part;
  }
  if (r < 8) return;
  pen.font = `600 ${Math.min(11, r)}px ${look.font}`;
  pen.textAlign = "center";
  pen.textBaseline = "middle";
  pen.fillStyle =
    share !== undefined && share !== null && share <= 0.55 ? "#fff" : look.ink;
  if (share !== undefined && share !== null && share > 0.55)
    pen.fillStyle = "#111";
  pen.fillText(String(doing.length), x, y + 0.5);
}
