import { ask, type Predictions } from "./api";
import { useAsked } from "./hooks";
import { Pixels } from "./pixels";
import type { Store } from "./store";
import { numberText } from "./text";

/** What the net of a node makes of some test samples, and what its first layer
 * sees of one of them. */
export function Sight({ store, node }: { store: Store; node: number }) {
  const { answer, problem } = useAsked<Predictions>(
    store,
    String(node),
    ({ recording }, event) =>
      ask<Predictions>("predictions", { recording, event, node }),
  );
  if (problem) return <p class="quiet">{problem}</p>;
  if (!answer) return <p class="quiet">Loading the data…</p>;
  const [height = 1, width = 1] = answer.shape.slice(-2);
  const right = answer.samples.filter(
    (x) => x.classes?.[0]?.[0] === x.target,
  ).length;
  return (
    <>
      {answer.samples[0]?.classes && (
        <p class="quiet">
          {right} of {answer.samples.length} test pictures are taken for what
          they are.
        </p>
      )}
      <ul class="samples">
        {answer.samples.map(({ pixels, target, classes, output }) => (
          <li class={classes && classes[0]?.[0] !== target ? "wrong" : ""}>
            {pixels && (
              <Pixels
                values={pixels}
                width={width}
                height={height}
                scale={Math.max(1, 56 / width)}
                label={`Of class ${target}`}
              />
            )}
            {classes
              ? classes.map(([name, share]) => (
                  <span aria-current={name === target}>
                    {name} <meter min={0} max={1} value={share} />
                  </span>
                ))
              : `${numberText(output)} for ${numberText(target)}`}
          </li>
        ))}
      </ul>
      {answer.maps && (
        <>
          <p class="quiet">What {answer.maps.layer} sees of the first one:</p>
          <div class="maps">
            {answer.maps.maps.map((x, i) => (
              <Pixels
                values={x}
                width={answer.maps?.width ?? 1}
                height={answer.maps?.height ?? 1}
                scale={Math.max(1, 44 / (answer.maps?.width ?? 1))}
                label={`Channel ${i}`}
              />
            ))}
          </div>
        </>
      )}
    </>
  );
}
