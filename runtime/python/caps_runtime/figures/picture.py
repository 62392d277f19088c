"""A finished figure with its name, and the layout that the figures of a page share."""

from __future__ import annotations

import math
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.transforms import ScaledTranslation

from . import style

# Sizes in inches. Fixed margins align the figures of a page, and halve the time to render them.
WIDTH = 6.4
_TOP, _RIGHT, _BOTTOM = 0.42, 0.25, 0.5
_LEGEND_ROW = 0.19
_LEGEND_ENTRY, _CHARACTER = 0.6, 0.066

_TITLE_CHARACTERS, _LEGEND_CHARACTERS = 70, 80


@dataclass
class Picture:
    """A figure to show in a page or to export.

    Attributes:
        name: The file name, without a suffix.
    """

    name: str
    title: str
    figure: Figure

    @cached_property
    def svg(self) -> str:
        return style.to_svg(self.figure, self.title)


def label(text: str, length: int) -> str:
    """Return untrusted `text` as a label of at most `length` characters."""
    return style.literal(text if len(text) <= length else f"{text[: length - 1]}…")


def titled_axes(
    title: str,
    *,
    height: float = 2.5,
    left: float = 0.85,
    right: float = _RIGHT,
    bottom: float = _BOTTOM,
) -> Axes:
    """Return axes in a new figure; height and margins are inches. Call it in `style.context()`."""
    total = _TOP + height + bottom
    figure = Figure(figsize=(WIDTH, total))
    inset = figure.transFigure + ScaledTranslation(0.12, -0.24, figure.dpi_scale_trans)
    figure.text(0, 1, label(title, _TITLE_CHARACTERS), size=10.5, weight="bold", transform=inset)
    axes = figure.add_axes(
        (left / WIDTH, bottom / total, 1 - (left + right) / WIDTH, height / total)
    )
    axes.spines[["top", "right"]].set_visible(False)
    return axes


def figure_of(axes: Axes) -> Figure:
    """Return the figure of `titled_axes`, which is never a subfigure."""
    assert isinstance(axes.figure, Figure)
    return axes.figure


def add_legend(axes: Axes, entries: dict[str, Artist], **options: Any) -> None:
    """Add a legend below `titled_axes`, and extend the figure to hold it."""
    if not entries:
        return
    labels = [label(name, _LEGEND_CHARACTERS) for name in entries]
    widest = _LEGEND_ENTRY + _CHARACTER * max(map(len, labels))
    rows = math.ceil(len(labels) / max(1, int(WIDTH / widest)))
    figure = figure_of(axes)
    # Positions are fractions of the figure, so convert them to keep the axes' size in inches.
    before, added = figure.get_figheight(), _LEGEND_ROW * rows + 0.1
    left, bottom, width, height = axes.get_position().bounds
    figure.set_figheight(before + added)
    axes.set_position(
        (
            left,
            (bottom * before + added) / (before + added),
            width,
            height * before / (before + added),
        )
    )
    columns = math.ceil(len(labels) / rows)
    figure.legend(entries.values(), labels, loc="lower center", ncol=columns, **options)
