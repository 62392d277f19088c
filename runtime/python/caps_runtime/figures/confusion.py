"""The heat map of a confusion matrix."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence

from matplotlib.collections import PatchCollection
from matplotlib.colors import to_rgba
from matplotlib.patches import Rectangle

from . import style
from .picture import Picture, figure_of, label, titled_axes

#: With more classes, the cells are too small for counts, tooltips and a label each.
_LABELED_CLASSES_MAX = 20


@style.context()
def confusion_matrix(
    name: str, title: str, classes: Sequence[str], counts: Sequence[Sequence[int]]
) -> Picture:
    """Draw one row per actual class, shaded by the share of its samples.

    Args:
        classes: The label of each class.
        counts: The actual class, the predicted class and the sample count of each nonzero cell.
    """
    axes = titled_axes(title, height=4.0, left=1.6, right=0.8)
    totals: Counter[int] = Counter()
    for actual, _, count in counts:
        totals[actual] += count
    # The least opacity, 0.06, keeps a cell with few samples distinct from an empty one.
    cells = [
        Rectangle(
            (predicted - 0.5, actual - 0.5),
            width=1,
            height=1,
            facecolor=to_rgba(style.PALETTE[0], 0.06 + 0.94 * count / totals[actual]),
            edgecolor="none",
        )
        for actual, predicted, count in counts
    ]
    size = len(classes)
    if size > _LABELED_CLASSES_MAX:
        axes.add_collection(PatchCollection(cells, match_original=True))
    else:
        for cell, (actual, predicted, count) in zip(cells, counts):
            color = style.PAPER if count > totals[actual] / 2 else style.INK
            text = axes.text(predicted, actual, str(count), color=color, ha="center", va="center")
            text.set_fontsize(min(9, 100 / size))
            tooltip = (
                f"{count} of {totals[actual]} samples of class {classes[actual]} "
                f"predicted as {classes[predicted]}"
            )
            style.add_tooltip(axes.add_artist(cell), tooltip)
            style.add_tooltip(text, tooltip)
        borders = [index + 0.5 for index in range(size - 1)]
        axes.hlines(borders, -0.5, size - 0.5, style.GRID, linewidth=0.6)
        axes.vlines(borders, -0.5, size - 0.5, style.GRID, linewidth=0.6)
    labeled = range(0, size, math.ceil(size / _LABELED_CLASSES_MAX))
    axes.set_xticks(labeled)
    axes.set_yticks(labeled, [label(classes[index], 18) for index in labeled])
    axes.set(xlim=(-0.5, size - 0.5), ylim=(size - 0.5, -0.5))
    axes.set(xlabel="predicted class", ylabel="actual class")
    axes.spines[:].set_visible(True)
    axes.tick_params(length=0)
    axes.grid(False)
    return Picture(name, title, figure_of(axes))
