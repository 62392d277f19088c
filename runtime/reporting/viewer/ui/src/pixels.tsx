import { useEffect, useRef } from "preact/hooks";
import { px } from "./format";
import { colormap } from "./theme";

/** Renders values of shape [C, H, W] without interpolation: RGB or grayscale in
 * [0, 255] or, if `signed`, a colormap centered on zero. The viewer shows
 * sample images with it, and a layer's tensor as `signed`. */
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
    const ctx = canvas.current?.getContext("2d");
    if (!ctx) return;
    const image = ctx.createImageData(width, height);
    const count = width * height;
    const max = values.reduce<number>(
      (largest, value) => Math.max(largest, Math.abs(value ?? 0)),
      1e-30,
    );
    for (let i = 0; i < count; ++i) {
      const rgb = signed
        ? parseRgb(colormap(0.5 + (0.5 * (values[i] ?? 0)) / max))
        : [0, 1, 2].map(
            (channel) =>
              values[values.length >= 3 * count ? i + channel * count : i] ?? 0,
          );
      image.data.set([...rgb, 255], 4 * i);
    }
    ctx.putImageData(image, 0, 0);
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
      style={{ width: px(width * scale), height: px(height * scale) }}
    />
  );
}

function parseRgb(color: string): number[] {
  return (color.match(/\d+/g) ?? []).map(Number);
}
