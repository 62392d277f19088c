"""The time and communication that a run of a study needed to reach a given test score.

That score is the study's key `target`, such as an accuracy of 0.9. It is unrelated to the large
model of a scenario's [target].
"""

from __future__ import annotations

from ..report.data import RunData
from .definition import Objective


def cost_of_target(run: RunData, target: float, objective: Objective) -> dict[str, float]:
    """Return `seconds_to_target` and `bytes_to_target`; nothing if the run missed the target.

    They belong to the first point at which the curve of the mean test value has reached `target`.
    `objective.score` negates a metric that is minimized, so the comparison also works for a loss.
    """
    for point in run.curve(f"test_{objective.name}").itertuples():
        if objective.score(point.mean) >= objective.score(target):
            return {"seconds_to_target": point.time, "bytes_to_target": point.bytes}
    return {}
