"""The learning curves of one run, per node and averaged, and the overlays of several runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import pandas as pd

from ..figures.lines import Axis, Line, LineChart
from ..figures.style import PALETTE
from .data import RunData, common_unit, display_names, in_display_order
from .formats import Metric

#: More nodes share one color.
_NAMED_NODES_MAX = len(PALETTE)
#: More nodes show as a band around their mean.
_DRAWN_NODES_MAX = 40

TIME_AXIS = Axis("training time (s)")
_CONSENSUS_AXIS = Axis("mean distance to the averaged model", "log")
_SPLITS = {"test": "Test", "train": "Training", "val": "Validation"}


@dataclass(frozen=True)
class Quantity:
    """A column of metrics.csv, and how to chart it.

    Attributes:
        name: The file name of the chart.
        by_cost: Whether reports also plot it by time and, in comparisons, by bytes sent.
    """

    column: str
    name: str
    title: str
    axis: Axis
    by_cost: bool = False

    def empty_chart(self, x: str) -> LineChart:
        """Return a chart by `x`: "time", "bytes", or a unit such as "epoch"."""
        suffix, title, axis = {
            "time": ("_by_time", " by time", TIME_AXIS),
            "bytes": ("_by_bytes", " by total bytes sent", Axis("sent by all nodes", "bytes")),
        }.get(x, ("", "", Axis(x, "integer")))
        return LineChart(self.name + suffix, self.title + title, axis, self.axis)


_CONSENSUS = Quantity(
    "consensus_distance", "consensus_distance", "Consensus distance", _CONSENSUS_AXIS
)


def quantities(runs: Sequence[RunData]) -> list[Quantity]:
    """List the quantities that `runs` may have measured, the primary test metrics first."""

    def quantity(split: str, metric: Metric) -> Quantity:
        return Quantity(
            f"{split}_{metric.name}",
            f"{split}_{metric.file_stem}",
            f"{_SPLITS[split]} {metric.label}",
            Axis(metric.label, "percent" if metric.is_percentage else "linear"),
            by_cost=split == "test" and (metric in primary or metric.name == "loss"),
        )

    primary = in_display_order(run.primary_metric for run in runs)
    metrics = in_display_order(name for run in runs for name in run.metrics)
    return [
        *(quantity("test", metric) for metric in dict.fromkeys(primary + metrics)),
        *(quantity(split, metric) for split in ("train", "val") for metric in metrics),
        Quantity("epsilon", "epsilon", "Privacy loss", Axis("epsilon")),
        Quantity("lr", "learning_rate", "Learning rate", Axis("rate", "log")),
        Quantity(
            "bytes_sent", "bytes_sent", "Cumulative bytes sent per node", Axis("sent", "bytes")
        ),
        _CONSENSUS,
    ]


def run_charts(run: RunData) -> list[LineChart]:
    """Return the charts of all quantities that a run measured."""
    charts = [
        node_chart(run, quantity, x)
        for quantity in quantities([run])
        # The consensus distance of a single model is always zero.
        if quantity != _CONSENSUS or any(row["consensus_distance"] for row in run.rows)
        for x in ([run.unit, "time"] if quantity.by_cost else [run.unit])
    ]
    rounds = pd.DataFrame(run.rounds, columns=["step", "consensus_distance"])
    by_round = LineChart(
        "consensus_distance_by_round",
        "Consensus distance by round",
        Axis("step", "integer"),
        _CONSENSUS_AXIS,
        [Line("", rounds["step"], rounds["consensus_distance"])],
    )
    return [chart for chart in [*charts, by_round] if not chart.is_empty()]


def overlay_charts(runs: Sequence[RunData]) -> list[LineChart]:
    """Return the charts of all quantities, with one line per run."""
    unit = common_unit(runs)
    charts = [
        overlay_chart(runs, display_names(runs), quantity, x)
        for quantity in quantities(runs)
        for x in ([unit, "time", "bytes"] if quantity.by_cost else [unit])
    ]
    return [chart for chart in charts if not chart.is_empty()]


def node_chart(run: RunData, quantity: Quantity, x: str) -> LineChart:
    """Chart each node, their mean and the averaged model. See `Quantity.empty_chart` for `x`."""
    chart = quantity.empty_chart(x)
    mean = _mean_line(run, quantity.column, x)
    if quantity == _CONSENSUS:  # a property of all nodes together
        chart.lines = [Line("", mean.x, mean.y)]
        return chart
    chart.lines = node_lines(run, _placed_values(run, quantity.column, x), mean)
    averaged = _mean_line(run, f"mean_model_{quantity.column}", x)
    if len(averaged.x) and len(chart.lines) > 1:
        color = 1 if len(run.last_rows) > _NAMED_NODES_MAX else len(PALETTE) - 1
        chart.lines.append(Line("averaged model", averaged.x, averaged.y, color=color))
    return chart


def overlay_chart(
    runs: Sequence[RunData], names: Sequence[str], quantity: Quantity, x: str
) -> LineChart:
    """Chart the mean over the nodes of each run, in a band from their minimum to their maximum."""
    chart = quantity.empty_chart(x)
    for color, (run, name) in enumerate(zip(runs, names)):
        mean = _mean_line(run, quantity.column, x)
        chart.lines.append(Line(name, mean.x, mean.y, mean.band, color))
    return chart


def node_lines(run: RunData, values: pd.DataFrame, mean: Line) -> list[Line]:
    """Return a line per node in `values` (node, x, value), unless there are many, and `mean`."""
    nodes = values.groupby("node")
    if len(nodes) > _DRAWN_NODES_MAX:
        name = "mean of all nodes (shaded: min to max)"
        return [Line(name, mean.x, mean.y, mean.band, color=None, weight="bold")]
    lines = [
        Line(run.node_name(node), own["x"], own["value"], color=color)
        if len(nodes) <= _NAMED_NODES_MAX
        else Line("nodes", own["x"], own["value"], weight="thin")
        for color, (node, own) in enumerate(nodes)
    ]
    if len(nodes) > 1:
        lines.append(Line("mean of all nodes", mean.x, mean.y, color=None, weight="bold"))
    return lines


def mean_of_nodes(values: pd.DataFrame) -> Line:
    """Return the mean and range of `values` (position, x, value) at each position's mean x."""
    positions = values.groupby("position")
    y = positions["value"]
    return Line("", positions["x"].mean(), y.mean(), (y.min(), y.max()))


def _mean_line(run: RunData, column: str, x: str) -> Line:
    values = _placed_values(run, column, x)
    if column.startswith("train_"):  # a server reports the samples of its workers again
        values = values[values["node"] < run.nodes]
    line = mean_of_nodes(values)
    # The program weights training metrics by samples, and derives perplexity from the mean loss.
    if means := {row["position"]: row[column] for row in run.means if column in row}:
        line.y = [means.get(position) for position in line.x.index]
    return line


def _placed_values(run: RunData, column: str, x: str) -> pd.DataFrame:
    """Return `run.values(column)` with the further column x."""
    values = run.values(column)
    if x == "time":
        return values.assign(x=values["time"])
    if x == "bytes":
        totals = {float(row["position"]): float(row["total_bytes"]) for row in run.means}
        return values.assign(x=values["position"].map(totals))
    return values.assign(x=values["position"] * float(run.position_scale(x)))
