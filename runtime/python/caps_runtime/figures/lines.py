"""Line charts, optionally with a band around each line."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

import matplotlib.axis
import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.lines import Line2D
from matplotlib.ticker import EngFormatter, FuncFormatter, MaxNLocator

from . import style
from .picture import Picture, add_legend, figure_of, label, titled_axes

#: One coordinate of each point of a line; None leaves a gap.
Coordinates = Sequence[float | None] | np.ndarray

#: Lines with at most this many points get markers.
_MARKERS_MAX = 30
#: Longer lines are downsampled.
_POINTS_MAX = 800
#: The least ratio of the largest to the smallest value on a logarithmic axis.
_LOG_RATIO_MIN = 50
#: In seconds.
_HOUR = 3600

_WIDTHS = {"thin": 0.8, "plain": 1.4, "bold": 2.0}


class _HourLocator(MaxNLocator):
    """Puts the ticks of an axis in seconds at round numbers of hours."""

    def tick_values(self, vmin: float, vmax: float) -> list[float]:
        return [hours * _HOUR for hours in super().tick_values(vmin / _HOUR, vmax / _HOUR)]


@dataclass(frozen=True)
class Axis:
    """An axis label, and how to show the values.

    Attributes:
        scale: "percent" shows fractions as percentages. "log" is linear unless the values are
            positive and span a wide range. "auto" is linear unless a few values dwarf the others.
            "time" shows seconds, or hours if there are many, and replaces "(s)" in the label.
    """

    label: str
    scale: Literal["linear", "integer", "percent", "bytes", "time", "log", "auto"] = "linear"

    def scale_for(self, low: float, high: float) -> str:
        """Return matplotlib's scale for values in this range."""
        return "log" if self.scale == "log" and 0 < low * _LOG_RATIO_MIN <= high else "linear"

    def format(self, axis: matplotlib.axis.Axis) -> None:
        """Set the label and, unless the axis is logarithmic, the ticks."""
        axis.set_label_text(label(self.label, 44) + (" (%)" if self.scale == "percent" else ""))
        if axis.get_scale() != "linear":
            return
        integer = self.scale == "integer"
        axis.set_major_locator(
            MaxNLocator(8, steps=[1, 2, 5, 10], integer=integer, min_n_ticks=1 if integer else 2)
        )
        if self.scale == "percent":
            axis.set_major_formatter(FuncFormatter(lambda value, _: f"{round(100 * value, 9):g}"))
        elif self.scale == "bytes":
            axis.set_major_formatter(EngFormatter("B"))
        elif self.scale == "time" and max(axis.get_view_interval()) >= 3 * _HOUR:
            axis.set_major_locator(_HourLocator(8, steps=[1, 2, 3, 6, 10]))
            axis.set_major_formatter(FuncFormatter(lambda value, _: f"{value / _HOUR:g}"))
            axis.set_label_text(axis.get_label_text().replace("(s)", "(h)"))
        elif not 1e-4 < np.abs(axis.get_view_interval()).max() < 1e6:
            axis.set_major_formatter("{x:g}")  # a common factor above the axis is easily missed


@dataclass
class Line:
    """A series of points. Those that are not finite leave a gap.

    Attributes:
        name: The legend entry, listed once per name; empty for none.
        band: The lower and upper bound at each `x`, such as the range over nodes or seeds.
        color: An index into the palette, or None for the text color. Beyond the palette's end, the
            colors repeat with other dash patterns.
        properties: Properties of matplotlib's `Line2D`, which take precedence.
    """

    name: str
    x: Coordinates
    y: Coordinates
    band: tuple[Coordinates, Coordinates] | None = None
    color: int | None = 0
    weight: Literal["thin", "plain", "bold"] = "plain"
    properties: dict[str, Any] = field(default_factory=dict)


@dataclass
class LineChart:
    """Lines on common axes. Each joins its points with straight segments.

    Attributes:
        name: The file name, without a suffix.
    """

    name: str
    title: str
    x: Axis
    y: Axis
    lines: list[Line] = field(default_factory=list)

    def is_empty(self) -> bool:
        """Return whether there is no point to draw."""
        return not any(
            np.isfinite(_drawable(line.x) + _drawable(line.y)).any() for line in self.lines
        )

    def is_constant(self) -> bool:
        """Return whether all lines and bands stay at one value, over more than one x."""
        series = [(line.x, y) for line in self.lines for y in (line.y, *(line.band or ()))]
        points = [np.column_stack([_drawable(x), _drawable(y)]) for x, y in series]
        if not points:
            return False
        x, y = np.concatenate(points).T
        is_drawn = np.isfinite(x + y)
        x, y = x[is_drawn], y[is_drawn]
        # A mean of equal values may differ from them by rounding.
        return len(set(x)) > 1 and np.allclose(y, y[0], rtol=1e-9, atol=0)

    def draw(self, axes: Axes, *, cycle: bool = False) -> dict[str, Artist]:
        """Draw the lines and format both axes. Return the legend entries.

        With `cycle`, each color of the palette is replaced by the next one of the axes' own cycle.
        """
        entries: dict[str, Artist] = {}
        cycled: dict[int, Any] = {}
        for line in self.lines:
            properties = _properties(line)
            if cycle and line.color is not None and "color" not in line.properties:
                properties["color"] = cycled.get(line.color)
            if line.name in entries:
                properties["label"] = None
            artist = _draw_line(axes, line, properties)
            if line.color is not None:
                cycled[line.color] = artist.get_color()
            if line.name:
                entries.setdefault(line.name, artist)
        # Choose the y scale from the data. A linear axis is extended to zero if it shows bytes, or
        # if the values come close to zero anyway.
        low, high = map(float, axes.dataLim.intervaly)
        if self.y.scale == "log":
            axes.set_yscale(self.y.scale_for(low, high))
        elif self.y.scale == "auto" and (small := self._dwarfed_magnitude()):
            if low > 0:
                axes.set_yscale("log")
            else:
                axes.set_yscale("symlog", linthresh=10 ** np.floor(np.log10(small)))
        elif 0 < low <= high and (low < 0.35 * high or self.y.scale == "bytes"):
            axes.update_datalim([(0, 0)], updatex=False)
            axes.lines[-1].sticky_edges.y.append(0)
        axes.autoscale_view()
        self.x.format(axes.xaxis)
        self.y.format(axes.yaxis)
        return entries

    def _dwarfed_magnitude(self) -> float | None:
        """Return the magnitude of the smaller values if a linear axis would hide them."""
        values = np.abs(np.concatenate([[], *(_drawable(line.y) for line in self.lines)]))
        if not len(values := values[values > 0]):
            return None
        # In a run that exploded early, only the first values are small.
        small = min(np.quantile(values, 0.25), values[0])
        return float(small) if small * _LOG_RATIO_MIN <= values.max() else None

    @style.context()
    def picture(self) -> Picture:
        axes = titled_axes(self.title)
        axes.grid(False, axis="x")
        axes.margins(x=0.02)
        add_legend(axes, self.draw(axes), handlelength=2.6)
        return Picture(self.name, self.title, figure_of(axes))


def _properties(line: Line) -> dict[str, Any]:
    """Return the arguments of `Axes.plot` that give `line` its look."""
    width = _WIDTHS[line.weight]
    properties = {"label": style.literal(line.name), "color": style.INK, "linewidth": width}
    if line.color is not None:
        repetition, index = divmod(line.color, len(style.PALETTE))
        properties["color"] = style.PALETTE[index]
        if repetition:
            properties["linestyle"] = style.DASHES[repetition % len(style.DASHES)]
    if line.weight == "thin":
        properties["alpha"] = 0.7
    elif len(line.x) <= _MARKERS_MAX:
        properties.update(marker="o", markersize=2 * width)
    return properties | line.properties


def _draw_line(axes: Axes, line: Line, properties: dict[str, Any]) -> Line2D:
    x, y, *band = map(_downsampled, (line.x, line.y, *(line.band or ())))
    (artist,) = axes.plot(x, y, **properties)
    if band:
        low, high = band
        axes.fill_between(x, low, high, color=artist.get_color(), alpha=0.16, linewidth=0)
    if len(y):
        last = f"{np.asarray(line.y, float)[-1]:.6g} at the end"
        style.add_tooltip(artist, f"{line.name}: {last}" if line.name else last)
    return artist


def _drawable(values: Coordinates) -> np.ndarray:
    """Return the values as floats, with NaN for those that are missing, infinite or too large."""
    array = np.asarray(values, float)
    return np.where(np.abs(array) <= style.MAGNITUDE_MAX, array, np.nan)


def _downsampled(values: Coordinates) -> np.ndarray:
    """Reduce a line to `_POINTS_MAX` points by averaging."""
    array = _drawable(values)
    if len(array) <= _POINTS_MAX:
        return array
    return np.array([part.mean() for part in np.array_split(array, _POINTS_MAX)])
