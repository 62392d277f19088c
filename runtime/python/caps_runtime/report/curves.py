"""The learning curves of one run, per node and averaged, and the overlays of several runs.

A position is a point of progress in the run's unit, such as epoch 3. Servers and site aggregators
have the node ids from `run.nodes` on.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np
import pandas as pd

from ..figures.lines import Axis, Line, LineChart
from ..figures.style import PALETTE
from .data import BACKWARD_LOSS, RunData, display_names, in_display_order, x_choices
from .formats import Metric

#: Up to this many nodes each get their own color and legend entry.
_NAMED_NODES_MAX = len(PALETTE)
#: With more nodes than this, a band around their mean replaces their lines.
_DRAWN_NODES_MAX = 40
#: Among many nodes, a chart names at most this many outliers.
_OUTLIERS_MAX = 3
#: An outlier is this many robust standard deviations from the median node.
_OUTLIER_SCORE = 6
#: The standard deviation is taken to be at least this fraction of the median. Otherwise, if most
#: nodes agreed exactly, any tiny difference would make an outlier.
_DEVIATION_MIN = 0.01
#: The number of moments that a chart tells apart, about one per pixel.
_TIME_RESOLUTION = 500
#: Indices into the palette, after those of the outliers.
_ROLE_COLORS = {"site": 5, "server": 6}

#: The x axes that show what training has cost so far, instead of its progress.
COSTS = ("time", "bytes")
TIME_AXIS = Axis("training time (s)", "time")
_SPLITS = {"test": "Test", "train": "Training", "val": "Validation"}


@dataclass(frozen=True)
class Quantity:
    """A column of metrics.csv, and how to chart it.

    Attributes:
        name: The file name of the chart.
        by_cost: Whether reports also plot it by time and, in comparisons, by bytes sent.
        is_shared: Whether it describes all nodes together, so that they have no lines of their own.
        is_maximum: Whether the nodes' values are aggregated by their maximum instead of their mean.
    """

    column: str
    name: str
    title: str
    axis: Axis
    by_cost: bool = False
    is_shared: bool = False
    is_maximum: bool = False

    def empty_chart(self, x: str) -> LineChart:
        """Return a chart by `x`: "time", "bytes", or a unit such as "epoch"."""
        suffix, title, axis = {
            "time": ("_by_time", " by time", TIME_AXIS),
            "bytes": ("_by_bytes", " by total bytes sent", Axis("sent by all nodes", "bytes")),
        }.get(x, ("", "", Axis(x, "integer")))
        return LineChart(self.name + suffix, self.title + title, axis, self.axis)


def quantities(runs: Sequence[RunData]) -> list[Quantity]:
    """List the quantities that `runs` may have measured, the primary test metrics first."""

    def quantity(split: str, metric: Metric) -> Quantity:
        return Quantity(
            f"{split}_{metric.name}",
            f"{split}_{metric.file_stem}",
            f"{_SPLITS[split]} {metric.label}",
            Axis(metric.label, "percent" if metric.is_percentage else "auto"),
            by_cost=metric.name == BACKWARD_LOSS
            or (split == main_split and (metric in primary or metric.name == "loss")),
        )

    def declared(*, axis: str, scale: Any, **fields: Any) -> Quantity:
        return Quantity(axis=Axis(axis, scale), **fields)

    main_split = "test" if any(run.tested_nodes for run in runs) else "train"
    primary = in_display_order(run.primary_metric for run in runs)
    metrics = in_display_order(name for run in runs for name in run.metrics)
    return [
        *(quantity("test", metric) for metric in dict.fromkeys(primary + metrics)),
        *(quantity(split, metric) for split in ("train", "val") for metric in metrics),
        # The runtime declares the same charts for every run.
        *(declared(**chart) for run in runs[:1] for chart in run.charts),
    ]


def informative(charts: Sequence[LineChart]) -> list[LineChart]:
    """Leave out the charts that are empty or show a constant."""
    return [chart for chart in charts if not chart.is_empty() and not chart.is_constant()]


def run_charts(run: RunData) -> list[LineChart]:
    """Return the charts of all quantities that a run measured."""
    default = x_choices([run])[0]
    by_column = {quantity.column: quantity for quantity in quantities([run])}
    charts = [
        node_chart(run, quantity, x)
        for column, quantity in by_column.items()
        # The consensus distance of a single model is always zero.
        if not quantity.is_shared or any(row.get(column) for row in run.rows)
        for x in dict.fromkeys([default, "time"] if quantity.by_cost else [default])
    ]
    rounds = pd.DataFrame(run.rounds, columns=["step", "consensus_distance"])
    by_round = LineChart(
        "consensus_distance_by_round",
        "Consensus distance by round",
        Axis("step", "integer"),
        by_column["consensus_distance"].axis,
        [Line("", rounds["step"], rounds["consensus_distance"])],
    )
    return informative([*charts, by_round])


def step_loss_chart(run: RunData) -> LineChart:
    """Chart the recorded loss of every step, naming the node of the first abnormal value."""
    values = pd.DataFrame(run.analysis.step_losses, columns=["node", "step", "time", "value"])
    # Clients count only the steps of their own rounds, so their step numbers are not comparable.
    x, axis = ("time", TIME_AXIS) if run.is_federated else ("step", Axis("step", "integer"))
    values = values.assign(x=values[x], position=values[x]).astype({"node": int, "value": float})
    # Clients rarely end a step at the same time, so group their losses by round for the mean.
    if run.is_federated and len(values):
        values["position"] = _rounds_of_steps(run, values)
    abnormal = run.analysis.first_abnormal_value
    lines = node_lines(run, values, mean_of_nodes(values), [abnormal["node"]] if abnormal else [])
    return LineChart("step_loss", "Training loss of each step", axis, Axis("loss", "auto"), lines)


def _rounds_of_steps(run: RunData, steps: pd.DataFrame) -> pd.Series:
    """Return the round of each step (node, time), taken from its client's next row of metrics."""
    types = {"node": int, "time": float}
    rows = pd.DataFrame(run.rows, columns=["node", "time", "position"]).astype(types)
    rows["time"] += 1e-9  # so that a round's last step precedes its row despite rounding
    steps = steps[["node", "time"]].astype(types).sort_values("time")
    found = pd.merge_asof(steps, rows.sort_values("time"), "time", by="node", direction="forward")
    return found["position"].set_axis(steps.index).astype(float).fillna(run.length + 1)


def overlay_charts(runs: Sequence[RunData]) -> list[LineChart]:
    """Return the charts of all quantities, with one line per run."""
    default = x_choices(runs)[0]
    charts = [
        overlay_chart(runs, display_names(runs), quantity, x)
        for quantity in quantities(runs)
        for x in dict.fromkeys([default, *COSTS] if quantity.by_cost else [default])
    ]
    return informative(charts)


def node_chart(run: RunData, quantity: Quantity, x: str) -> LineChart:
    """Chart each node, their mean and the averaged model. See `Quantity.empty_chart` for `x`."""
    chart = quantity.empty_chart(x)
    mean = mean_line(run, quantity.column, x)
    if quantity.is_shared or (run.has_parts and quantity.column.startswith(("test_", "val_"))):
        chart.lines = [Line("", mean.x, mean.y)]
        return chart
    mean.name = "maximum" if quantity.is_maximum else "mean"
    chart.lines = node_lines(run, _placed_values(run, quantity.column, x), mean)
    averaged = mean_line(run, f"mean_model_{quantity.column}", x)
    if len(averaged.x) and len(chart.lines) > 1:
        color = 1 if len(run.last_rows) > _NAMED_NODES_MAX else len(PALETTE) - 1
        chart.lines.append(Line(run.mean_model_name, averaged.x, averaged.y, color=color))
    return chart


def overlay_chart(
    runs: Sequence[RunData], names: Sequence[str], quantity: Quantity, x: str
) -> LineChart:
    """Chart the mean over the nodes of each run, in a band from their minimum to their maximum."""
    chart = quantity.empty_chart(x)
    for color, (run, name) in enumerate(zip(runs, names)):
        mean = mean_line(run, quantity.column, x)
        chart.lines.append(Line(name, mean.x, mean.y, mean.band, color))
    return chart


def node_lines(
    run: RunData, values: pd.DataFrame, mean: Line, suspects: Sequence[int] = ()
) -> list[Line]:
    """Return a line per node in `values` (node, position, x, value), and their aggregate `mean`.

    With more than `_NAMED_NODES_MAX` nodes, only `suspects`, outliers and the first server get a
    legend entry of their own. With more than `_DRAWN_NODES_MAX`, a band replaces the other lines.
    """
    nodes = dict(iter(values.groupby("node")))

    def line(node: int, name: str, **style: Any) -> Line:
        return Line(name, nodes[node]["x"], nodes[node]["value"], **style)

    whom = "sampled clients" if run.is_federated else f"all {run.role(0)}s"
    bold = Line(f"{mean.name} of {whom}", mean.x, mean.y, color=None, weight="bold")
    if len(nodes) <= _NAMED_NODES_MAX:
        lines = [line(node, run.node_name(node), color=color) for color, node in enumerate(nodes)]
        return [*lines, bold] if len(nodes) > 1 else lines
    unusual = outliers(values[values["node"] < run.nodes])  # servers differ by design
    named = [node for node in dict.fromkeys([*suspects, *unusual]) if node in nodes]
    named = named[:_OUTLIERS_MAX]
    lines = [
        line(node, f"{run.node_name(node)} (outlier)", color=color)
        for color, node in enumerate(named, 2)  # 0 is for all nodes, 1 for the averaged model
    ]
    if run.nodes in nodes and run.nodes not in named:  # the first server
        named.append(run.nodes)
        lines.append(line(run.nodes, run.node_name(run.nodes), color=_ROLE_COLORS["server"]))
    if len(nodes) > _DRAWN_NODES_MAX:
        # The training metrics of a federated server are already its clients' mean.
        if mean.band is None or not np.any(np.diff(np.array(mean.band, float), axis=0) > 0):
            return [bold, *lines]
        name = f"{bold.name} (shaded: min to max)"
        return [replace(bold, name=name, band=mean.band), *lines]
    others = [
        line(node, f"{run.role(node)}s", weight="thin", color=_ROLE_COLORS.get(run.role(node), 0))
        for node in nodes
        if node not in named
    ]
    return [*others, bold, *lines]


def outliers(values: pd.DataFrame) -> list[int]:
    """Return the nodes in `values` (node, position, value) that are far from the median node.

    A position is a point of progress, such as an epoch. A node must stand out at half of its
    positions, or at each of the last three. The farthest node comes first.
    """
    # Score each value by its distance from the median, in robust standard deviations. The factor
    # 1.4826 converts the median absolute deviation of normal data to a standard deviation.
    positions = values["position"]
    median = values["value"].groupby(positions).transform("median")
    distance = (values["value"] - median).abs()
    deviation = 1.4826 * distance.groupby(positions).transform("median")
    scores = distance / np.maximum(deviation, _DEVIATION_MIN * median.abs())
    by_node = scores[median != 0].groupby(values["node"])
    score = np.fmax(by_node.median(), by_node.agg(lambda series: series.tail(3).min()))
    # A client that was sampled once or twice may stand out by chance.
    score = score[by_node.size() >= min(3, by_node.size().max())]
    return score[score > _OUTLIER_SCORE].sort_values(ascending=False).index.tolist()


def mean_of_nodes(values: pd.DataFrame) -> Line:
    """Return the mean and range over the nodes of `values` (position, x, value), by position.

    This is for values that are no column of metrics.csv; the runtime aggregates those. Nodes reach
    a position at different x, such as times. Its point lies at the largest of them.
    """
    positions = values.groupby("position")
    grouped = positions["value"]
    return Line("mean", positions["x"].max(), grouped.mean(), (grouped.min(), grouped.max()))


def mean_line(run: RunData, column: str, x: str) -> Line:
    """Return the runtime's aggregate of a column over the nodes, and their range."""
    curve = run.curve(column) if x in COSTS else run.curve_by_position(column)
    if x in COSTS:
        curve = curve.iloc[_distinct_moments(curve["time"].tolist())]
    places = curve[x] if x in COSTS else curve["position"] * run.position_scale(x)
    return Line("", places, curve["mean"], (curve["min"], curve["max"]))


def _distinct_moments(times: Sequence[float]) -> list[int]:
    """Return the indices of the ascending `times` that a chart can tell from the next one.

    Nodes in lockstep report an epoch a few milliseconds apart. In between, their mean mixes two
    epochs, which would be drawn as a vertical jump below all of their lines.
    """
    kept: list[int] = []
    for index in reversed(range(len(times))):
        if not kept or times[kept[-1]] - times[index] >= times[-1] / _TIME_RESOLUTION:
            kept.append(index)
    return kept[::-1]


def _placed_values(run: RunData, column: str, x: str) -> pd.DataFrame:
    """Return `run.values(column)` with the further column x."""
    values = run.values(column)
    if x in COSTS:
        return values.assign(x=values[x])
    return values.assign(x=values["position"] * float(run.position_scale(x)))
