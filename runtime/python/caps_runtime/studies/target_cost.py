"""The time and communication that a run needed to reach a target."""

from __future__ import annotations

import math

import numpy as np
import pandas as pd

from ..report.data import RunData
from .definition import Objective


def cost_of_target(run: RunData, target: float, objective: Objective) -> dict[str, float]:
    """Return `seconds_to_target` and `bytes_to_target`; nothing if the run missed the target.

    They are the time of the slowest node and the bytes sent by all nodes when the mean test value
    first reached `target`, interpolated linearly between evaluations but never before the first.
    """
    values = _values_by_position(run, objective.name)
    previous, previous_cost = math.nan, None
    for position, cost in _costs_by_position(run).iterrows():
        if (value := values.get(position)) is None:
            continue
        if objective.score(value) < objective.score(target):
            previous, previous_cost = value, cost
            continue
        if math.isfinite(previous):
            cost = previous_cost + (target - previous) / (value - previous) * (cost - previous_cost)
        return cost.to_dict()
    return {}


def _values_by_position(run: RunData, metric: str) -> dict[float, float | None]:
    column = f"test_{metric}"
    means = {row["position"]: row.get(column) for row in run.means}
    scored = [x for x in run.rows if x["position"] > 0 and x.get(column) is not None]
    if run.unit != "round" or not scored or any(x["node"] >= run.nodes for x in scored):
        return means
    # A round's mean covers only its clients, but the result is the latest model of every client.
    # Until each has one, NaN neither reaches the target nor starts an interpolation.
    latest, clients = {}, {x["node"] for x in scored}.difference(run.excluded_nodes)
    for position, rows in run.values(column).query("position > 0").groupby("position"):
        latest = {node: x for node, x in latest.items() if node not in run.excluded_nodes}
        latest.update(zip(rows["node"], rows["value"]))
        values = np.array([*latest.values()] if clients <= latest.keys() else [math.nan])
        means[position] = np.exp(np.log(values).mean()) if metric == "perplexity" else values.mean()
    return means


def _costs_by_position(run: RunData) -> pd.DataFrame:
    rows = pd.DataFrame(run.rows, columns=["node", "position", "time", "bytes_sent"])
    # Idle federated clients have no rows, so the server's rows stand for all traffic until then.
    is_federated = run.unit == "round"
    rows = rows.sort_values(["time" if is_federated else "position", "node"])
    # A node that is offline has no row either, but its earlier traffic counts.
    increments = rows["bytes_sent"] - rows.groupby("node")["bytes_sent"].shift(fill_value=0)
    rows["total"] = increments.cumsum()
    if is_federated:
        rows = rows[rows["node"] == run.nodes]
    return rows.groupby("position").agg(
        seconds_to_target=("time", "max"), bytes_to_target=("total", "last")
    )
