"""Dot plots of a table: one line per row and one dot per column, on a common axis.

The page of a study shows its tables this way: a dot is a mean over seeds, and a hollow dot is the
published value.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any, NamedTuple

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.lines import Line2D

from . import style
from .lines import Axis
from .picture import Picture, add_legend, figure_of, label, titled_axes

# Sizes in inches.
_ROW_HEIGHT, _CHARACTER = 0.23, 0.068
#: The offset between the dots of a row, in rows, so that equal values stay visible.
_DOT_OFFSET = 0.115
#: The position of missing results, as a fraction of the axis length.
_MISSING_POSITION = 1.12
_LABEL_CHARACTERS = 40


class Dot(NamedTuple):
    """One result in a dot plot. If its value is not finite, it is drawn to the right of the axis.

    Attributes:
        spread: Half the width of the error bar; NaN for none.
        reference: A value to draw as a hollow dot; NaN for none.
    """

    value: float
    spread: float = math.nan
    reference: float = math.nan

    @property
    def is_on_axis(self) -> bool:
        return abs(self.value) <= style.MAGNITUDE_MAX


@dataclass
class DotChart:
    """Dots by row and column.

    Attributes:
        name: The file name, without a suffix.
        missing: The label of results that are not finite, such as "never".
        columns: At most as many names as the palette has colors.
        rows: By name, one dot per column, or None where there is no result yet.
    """

    name: str
    title: str
    axis: Axis
    missing: str
    columns: list[str]
    rows: dict[str, list[Dot | None]]

    def is_empty(self) -> bool:
        return not any(dot.is_on_axis for dot in self._dots())

    @style.context()
    def picture(self) -> Picture:
        """Draw a chart that is not empty."""
        names = [label(name, _LABEL_CHARACTERS) for name in self.rows]
        has_missing = not all(dot.is_on_axis for dot in self._dots())
        axes = titled_axes(
            self.title,
            height=_ROW_HEIGHT * len(names),
            left=max(0.8, 0.2 + _CHARACTER * max(map(len, names))),
            right=1.0 if has_missing else 0.35,
        )
        values = [dot.value for dot in self._dots() if dot.is_on_axis]
        axes.set_xscale(self.axis.scale_for(min(values), max(values)))
        for row, (name, dots) in enumerate(self.rows.items()):
            for column, dot in enumerate(dots):
                if dot is not None:
                    y = row + _DOT_OFFSET * (column - (len(dots) - 1) / 2)
                    tooltip = f"{name}, {self.columns[column]}: {self._text(dot)}"
                    _draw_dot(axes, dot, y, style.PALETTE[column], tooltip)
        axes.set_yticks(range(len(names)), names, color=style.INK)
        axes.set_ylim(len(names) - 0.5, -0.5)
        axes.spines[:].set_visible(False)
        axes.tick_params(which="both", length=0)
        self.axis.format(axes.xaxis)
        if has_missing:
            place: dict[str, Any] = {
                "xycoords": "axes fraction",
                "textcoords": "offset points",
                "xytext": (0, -3.5),
            }
            axes.annotate(self.missing, (_MISSING_POSITION, 0), **place, ha="center", va="top")
        if len(self.columns) > 1:
            markers = (Line2D([], [], **_marker(color)) for color in style.PALETTE)
            add_legend(axes, dict(zip(self.columns, markers)))
        return Picture(self.name, self.title, figure_of(axes))

    def _dots(self) -> list[Dot]:
        return [dot for dots in self.rows.values() for dot in dots if dot is not None]

    def _text(self, dot: Dot) -> str:
        text = f"{dot.value:.4g}" if math.isfinite(dot.value) else self.missing
        if dot.spread > 0:
            text += f" ± {dot.spread:.2g}"
        return text if math.isnan(dot.reference) else f"{text} ({dot.reference:.4g})"


def _marker(color: str) -> dict[str, Any]:
    return {"color": color, "marker": "o", "markersize": 4.5, "linestyle": "", "clip_on": False}


def _draw_dot(axes: Axes, dot: Dot, y: float, color: str, tooltip: str) -> None:
    artists: list[Artist] = []
    if abs(dot.reference) <= style.MAGNITUDE_MAX:
        artists += axes.plot(dot.reference, y, **_marker(color), markerfacecolor="none")
    if not dot.is_on_axis:
        beside = Line2D(
            [_MISSING_POSITION], [y], **_marker(color), transform=axes.get_yaxis_transform()
        )
        artists.append(axes.add_artist(beside))
    else:
        artists += axes.plot(dot.value, y, **_marker(color))
        if 0 < dot.spread <= style.MAGNITUDE_MAX:
            axes.plot(
                [dot.value - dot.spread, dot.value + dot.spread], [y, y], color=color, linewidth=0.8
            )
    for artist in artists:
        style.add_tooltip(artist, tooltip)
