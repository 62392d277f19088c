"""Draws a recorded metric as one line per node, for the replay debugger's `plot` command."""

from __future__ import annotations

import json
import sys
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from matplotlib.figure import Figure

from . import style

_LEGEND_ENTRIES_MAX = 20


@style.context()
def series_figure(plot: Mapping[str, Any]) -> Figure:
    """Draw one line per node. `plot` is the JSON output of the debugger's command."""
    figure = style.new_figure(8, 5)
    axes = figure.subplots()
    for series in plot["series"]:
        x, y = np.array(series["points"], dtype=float).reshape(-1, 2).T  # null becomes NaN
        label = "all nodes" if series["node"] < 0 else f"node {series['node']}"
        axes.plot(x, y, marker=".", markersize=3, label=label)
    axes.set(title=style.literal(plot["metric"]), xlabel=plot["axis"])
    axes.legend(handles=axes.lines[:_LEGEND_ENTRIES_MAX], loc="upper left", bbox_to_anchor=(1, 1))
    return figure


def main(arguments: Sequence[str]) -> None:
    """Read the series from standard input, and print the figure in the format "png" or "svg"."""
    (file_format,) = arguments
    plot = json.load(sys.stdin.buffer)
    figure = series_figure(plot)
    if file_format == "png":
        sys.stdout.buffer.write(style.to_png(figure))
    else:
        sys.stdout.buffer.write(style.to_svg(figure, plot["metric"]).encode())
