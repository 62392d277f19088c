import { useEffect, useRef } from "preact/hooks";
import { shade } from "./look";

/** Values as a picture, scaled up without smoothing. Three channels are red,
 * green and blue, one is grey or, for `signed` values, dark to light. */
export function Pixels({
  values,
  width,
  height,
  label,
  scale = 1,
  signed = false,
}: {
  values: (number | null)[];
  width: number;
  height: number;
  label: string;
  scale?: number;
  signed?: boolean;
}) {
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    const pen = canvas.current?.getContext("2d");
    if (!pen) return;
    const picture = pen.createImageData(width, height);
    const count = width * height;
    const most = values.reduce<number>(
      (a, b) => Math.max(a, Math.abs(b ?? 0)),
      1e-30,
    );
    for (let i = 0; i < count; ++i) {
      const tones = signed
        ? tonesOf(shade(0.5 + (0.5 * (values[i] ?? 0)) / most))
        : [0, 1, 2].map(
            (k) => values[values.length >= 3 * count ? i + k * count : i] ?? 0,
          );
      picture.data.set([...tones, 255], 4 * i);
    }
    pen.putImageData(picture, 0, 0);
  }, [values, width, height]);
  return (
    <canvas
      ref={canvas}
      class="pixels"
      role="img"
      aria-label={label}
      title={label}
      width={width}
      height={height}
      style={{ width: width * scale, height: height * scale }}
    />
  );
}

function tonesOf(colour: string): number[] {
  return (colour.match(/\d+/g) ?? []).map(Number);
}
