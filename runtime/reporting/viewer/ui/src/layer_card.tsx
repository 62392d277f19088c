import type { Layer } from "./api";
import { numberText } from "./text";
import { Pixels } from "./pixels";

const kernels_shown = 64;
const bar = { width: 11, height: 56 };

/** How often values of a layer are how large. */
function Histogram({ layer }: { layer: Layer }) {
  const most = Math.max(...layer.histogram, 1);
  const width = layer.histogram.length * bar.width;
  return (
    <svg
      class="histogram"
      viewBox={`0 0 ${width} ${bar.height}`}
      role="img"
      aria-label={`Histogram of ${layer.name}`}
    >
      {layer.histogram.map((count, i) => {
        // Few are seen, too.
        const height = count === 0 ? 0 : 1 + (bar.height - 1) * (count / most);
        return (
          <rect
            x={i * bar.width}
            y={bar.height - height}
            width={bar.width - 1}
            height={height}
          >
            <title>{count}</title>
          </rect>
        );
      })}
    </svg>
  );
}

/** Kernels of a convolution one by one, a matrix as a whole. */
function Values({ layer }: { layer: Layer }) {
  const { values, shape } = layer;
  if (!values) return null;
  const [rows = 1, columns = 1, high = 1, wide = 1] = shape;
  if (shape.length === 4 && high * wide > 1) {
    const size = high * wide;
    const count = Math.min(kernels_shown, rows * columns);
    return (
      <div class="maps">
        {Array.from({ length: count }, (_, i) => (
          <Pixels
            values={values.slice(i * size, (i + 1) * size)}
            width={wide}
            height={high}
            scale={Math.max(2, Math.floor(30 / wide))}
            label={`Kernel from channel ${i % columns} to ${Math.floor(i / columns)}`}
            signed
          />
        ))}
      </div>
    );
  }
  if (shape.length !== 2 || rows * columns < 16) return null;
  return (
    <Pixels
      values={values}
      width={columns}
      height={rows}
      scale={Math.min(8, 300 / columns)}
      label={`${layer.name}: a row for each output`}
      signed
    />
  );
}

/** One layer closer up. */
export function LayerCard({ layer }: { layer: Layer }) {
  return (
    <div class="layer">
      <p class="quiet">
        {layer.name} · {layer.shape.join(" × ")}
        {layer.no_numbers > 0 && ` · ${layer.no_numbers} are no numbers`}
      </p>
      <Histogram layer={layer} />
      <p class="ends quiet">
        <span>{numberText(layer.min)}</span>
        <span>{numberText(layer.max)}</span>
      </p>
      <Values layer={layer} />
    </div>
  );
}
