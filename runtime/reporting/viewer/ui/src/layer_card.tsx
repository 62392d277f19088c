// The details of the layer that is selected in a node's "Parameters" tab.

import type { Layer } from "./api";
import { formatNumber } from "./format";
import { Pixels } from "./pixels";

const maxKernels = 64;
const bar = { width: 11, height: 56 };

/** Histogram of a layer's values. */
function Histogram({ layer }: { layer: Layer }) {
  const max = Math.max(...layer.histogram, 1);
  const width = layer.histogram.length * bar.width;
  return (
    <svg
      class="histogram"
      viewBox={`0 0 ${width} ${bar.height}`}
      role="img"
      aria-label={`Histogram of ${layer.name}`}
    >
      {layer.histogram.map((count, i) => {
        // Keep every nonempty bin visible.
        const height = count === 0 ? 0 : 1 + (bar.height - 1) * (count / max);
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

/** Heatmaps of convolution kernels or of a weight matrix. */
function Values({ layer }: { layer: Layer }) {
  const { values, shape } = layer;
  if (!values) return null;
  const [rows = 1, columns = 1, height = 1, width = 1] = shape;
  if (shape.length === 4 && height * width > 1) {
    const size = height * width;
    const count = Math.min(maxKernels, rows * columns);
    return (
      <div class="maps">
        {Array.from({ length: count }, (_, i) => (
          <Pixels
            values={values.slice(i * size, (i + 1) * size)}
            width={width}
            height={height}
            scale={Math.max(2, Math.floor(30 / width))}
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
      label={`${layer.name}: one row per output`}
      signed
    />
  );
}

/** Shows a layer's shape, histogram and values. */
export function LayerCard({ layer }: { layer: Layer }) {
  return (
    <div class="layer">
      <p class="muted">
        {layer.name} · {layer.shape.join(" × ")}
        {layer.no_numbers > 0 && ` · ${layer.no_numbers} non-finite values`}
      </p>
      <Histogram layer={layer} />
      <p class="ends muted">
        <span>{formatNumber(layer.min)}</span>
        <span>{formatNumber(layer.max)}</span>
      </p>
      <Values layer={layer} />
    </div>
  );
}
