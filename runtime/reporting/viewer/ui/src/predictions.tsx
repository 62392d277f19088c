import { request, type Predictions } from "./api";
import type { Cursor } from "./cursor";
import { ExactNotice } from "./exact_notice";
import { useQuery } from "./hooks";
import { Pixels } from "./pixels";
import type { Store } from "./store";
import { formatNumber } from "./format";

/** Formats a class or token with visible whitespace. */
function label(name: number | string) {
  return String(name).replace(" ", "␣").replace("\n", "↵").replace("\t", "⇥");
}

/** Shows a node's predictions on test samples, and first-layer activations for
 * the first sample. */
export function PredictionsTab({
  store,
  cursor,
  node,
}: {
  store: Store;
  cursor: Cursor;
  node: number;
}) {
  const { response, error } = useQuery<Predictions>(
    store,
    String(node),
    ({ recording }, event) =>
      request<Predictions>("predictions", { recording, event, node }),
  );
  const notice = <ExactNotice {...{ store, cursor, response, error }} />;
  if (error) return notice;
  if (!response) return <p class="muted">Loading the data…</p>;
  const [height = 1, width = 1] = response.shape.slice(-2);
  const correct = response.samples.filter(
    (sample) => sample.classes?.[0]?.[0] === sample.target,
  ).length;
  return (
    <>
      {notice}
      <p class="muted">
        {response.samples[0]?.classes &&
          `${correct} of ${response.samples.length} test samples classified correctly. `}
        These predictions use the node's own parameters, or the joined model if
        the task has parts. The test metrics may score another model, such as
        that of the last complete round.
      </p>
      <ul class="samples">
        {response.samples.map(({ pixels, context, target, classes, output }) => (
          <li class={classes && classes[0]?.[0] !== target ? "wrong" : ""}>
            {pixels && (
              <Pixels
                values={pixels}
                width={width}
                height={height}
                scale={Math.max(1, 56 / width)}
                label={`True class: ${target}`}
              />
            )}
            {context && (
              <samp>
                {context}
                <mark>{label(target)}</mark>
              </samp>
            )}
            {classes
              ? classes.map(([name, probability]) => (
                  <span aria-current={name === target}>
                    {label(name)} <meter min={0} max={1} value={probability} />
                  </span>
                ))
              : `${formatNumber(output)} (target ${formatNumber(Number(target))})`}
          </li>
        ))}
      </ul>
      {response.maps && (
        <>
          <p class="muted">
            Activations of {response.maps.layer} for the first sample:
          </p>
          <div class="maps">
            {response.maps.maps.map((x, i) => (
              <Pixels
                values={x}
                width={response.maps?.width ?? 1}
                height={response.maps?.height ?? 1}
                scale={Math.max(1, 44 / (response.maps?.width ?? 1))}
                label={`Channel ${i}`}
              />
            ))}
          </div>
        </>
      )}
    </>
  );
}
