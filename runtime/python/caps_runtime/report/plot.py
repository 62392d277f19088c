"""Draws one of a report's charts into axes that the user can go on editing; see `Run.plot`."""

from __future__ import annotations

from matplotlib import pyplot
from matplotlib.axes import Axes

from ..figures import style
from ..figures.lines import LineChart
from .curves import node_chart, overlay_chart, quantities
from .data import RunData, x_choices
from .protocol_curves import metric_chart


def plot(
    run: RunData, metric: str | None, x: str | None, label: str | None, axes: Axes | None
) -> Axes:
    """Draw a column of metrics.csv or a protocol's metric; by default the primary test metric.

    `x` is "time", "bytes", "step" or the run's unit, which is the usual default. With a `label`,
    only the mean and range over the nodes are drawn, so that runs can be overlaid in the same
    `axes`.
    """
    chart = _chart(run, metric or f"test_{run.primary_metric}", x, label)
    if axes is not None and label is not None:  # give each overlaid run another color
        chart.lines[0].color = len(axes.lines)
    return show(chart, axes)


def show(chart: LineChart, axes: Axes | None) -> Axes:
    """Draw `chart` into `axes`, or into a new pyplot figure."""
    if axes is None:
        with pyplot.rc_context(style.RC):
            return _draw(chart, pyplot.figure(layout="constrained").subplots())
    return _draw(chart, axes)


def _draw(chart: LineChart, axes: Axes) -> Axes:
    chart.draw(axes)
    axes.set_title(style.literal(chart.title))
    handles, labels = axes.get_legend_handles_labels()
    if entries := dict(zip(labels, handles)):  # many nodes share one label
        axes.legend(entries.values(), entries.keys())
    return axes


def _chart(run: RunData, metric: str, x: str | None, label: str | None) -> LineChart:
    columns = {
        quantity.column: quantity
        for quantity in quantities([run])
        if any(row.get(quantity.column) is not None for row in run.rows)
    }
    protocol_metrics = sorted({row["name"] for row in run.protocol_metrics})
    if metric in columns:
        choices = x_choices([run])
        x = x or choices[0]
        if x not in choices:
            raise ValueError(f"x: expected one of {', '.join(choices)}, found {x!r}")
        if label is None:
            return node_chart(run, columns[metric], x)
        return overlay_chart([run], [label], columns[metric], x)
    if metric not in protocol_metrics:
        known = ", ".join([*columns, *protocol_metrics]) or "none"
        raise ValueError(f"the run has no metric {metric!r}; it has: {known}")
    if x not in (None, run.unit) or label is not None:
        raise ValueError(f"{metric} is a protocol metric, which takes neither `x` nor `label`")
    return metric_chart(run.protocol_metrics, metric, run.unit)
