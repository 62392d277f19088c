"""The bar charts of a report: the staleness of messages, and how each node spent its time."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from matplotlib.patches import Patch

from . import style
from .lines import Axis
from .picture import Picture, add_legend, figure_of, label, titled_axes

#: Wider histograms are rebinned.
_BINS_MAX = 30
#: The number of characters that fit below an axis.
_LABEL_CHARACTERS = 70

#: The parts of a node's time, and their colors. A node is "offline" after a crash or before it
#: joins, and "unsampled" while it is a federated client that the round has not selected.
TIME_PARTS = {
    "compute": style.PALETTE[0],
    "transfer": style.PALETTE[1],
    "latency": style.PALETTE[2],
    "waiting": style.PALETTE[4],
    "offline": style.INK,
    "unsampled": style.GRID,
}


def time_parts(rows: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the `TIME_PARTS` to show. "unsampled" is left out if it is zero in all rows."""
    return [part for part in TIME_PARTS if part != "unsampled" or any(row[part] for row in rows)]


@style.context()
def staleness_histogram(counts: Mapping[int, int]) -> Picture:
    """Draw the share of messages by staleness.

    `counts` maps a staleness, in updates, to a number of messages. At least one must be positive.
    """
    width = max(counts) // _BINS_MAX + 1
    shares = np.bincount(
        [updates // width for updates in counts], list(map(float, counts.values()))
    )
    shares /= shares.sum()
    starts = range(0, max(counts) + 1, width)
    names = [str(start) if width == 1 else f"{start}-{start + width - 1}" for start in starts]
    title = "Staleness of received messages"
    axes = titled_axes(title)
    for bar, name, share in zip(axes.bar(range(len(names)), shares), names, shares):
        style.add_tooltip(bar, f"{name}: {100 * share:.4g} %")
    every = math.ceil(len(names) * (len(names[-1]) + 1) / _LABEL_CHARACTERS)
    axes.set_xticks(range(0, len(names), every), names[::every])
    axes.set_xlabel("staleness (updates)")
    axes.grid(False, axis="x")
    Axis("messages", "percent").format(axes.yaxis)
    return Picture("staleness", title, figure_of(axes))


@style.context()
def time_per_node(rows: Sequence[Mapping[str, Any]], *, is_selection: bool) -> Picture:
    """Draw one stacked bar per row, which has a name, a total and the `TIME_PARTS` in seconds.

    Args:
        is_selection: Whether the rows omit some nodes.
    """
    title = "Time per node" + (" (only the busiest and the most idle)" if is_selection else "")
    axes = titled_axes(title, height=0.22 * len(rows) + 0.1, left=1.3)
    for place, row in enumerate(rows):
        begin = 0.0
        for part, color in TIME_PARTS.items():
            if (seconds := row[part]) > 0:
                (bar,) = axes.barh(place, seconds, left=begin, color=color)
                share = 100 * seconds / row["total"]
                style.add_tooltip(bar, f"{row['name']}, {part}: {seconds:.4g} s ({share:.1f} %)")
                begin += seconds
    axes.set_yticks(range(len(rows)), [label(row["name"], 17) for row in rows])
    axes.set_ylim(len(rows) - 0.4, -0.6)
    axes.grid(False, axis="y")
    Axis("time (s)").format(axes.xaxis)
    add_legend(axes, {part: Patch(color=TIME_PARTS[part]) for part in time_parts(rows)})
    return Picture("time", title, figure_of(axes))
