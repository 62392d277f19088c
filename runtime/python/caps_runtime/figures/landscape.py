"""Draws the loss surface that `caps_runtime landscape` has evaluated.

The runtime writes the loss on a grid in a plane of parameter space, and the paths that training
took, projected onto that plane. This module reads those files, and draws a contour and a 3D plot.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from matplotlib import patheffects
from matplotlib.colors import BoundaryNorm
from matplotlib.figure import Figure
from matplotlib.lines import Line2D
from matplotlib.ticker import MaxNLocator

from .. import _files
from .._csv_text import without_formula_guard
from . import style
from .picture import label

_AXES = ("\N{GREEK SMALL LETTER ALPHA}", "\N{GREEK SMALL LETTER BETA}")
_LEVELS_MAX = 12
#: The scale is logarithmic if the highest loss is at least this many times the lowest.
_LOGARITHMIC_RATIO = 5
#: Longer trajectories are drawn without markers.
_MARKERS_MAX = 60
#: With more cells per side, the outlines of a surface would cover it.
_SURFACE_CELLS_MAX = 75
_LEGEND_ROWS_MAX = 8
_LEGEND_ROW_CHARACTERS = 88
_NAME_CHARACTERS_MAX = 60


@dataclass(frozen=True)
class Landscape:
    """The loss on a plane in parameter space.

    Attributes:
        name: The name of the run at the center.
        alpha: The ascending coordinates along the first direction, of shape [A].
        beta: Those along the second direction, of shape [B].
        loss: Of shape [B, A]; may be NaN or infinite.
        trajectories: By name, the (alpha, beta) of each snapshot, of shape [N, 2].
        explained: The share of the variance along each principal direction; None for random ones.
    """

    name: str
    alpha: np.ndarray
    beta: np.ndarray
    loss: np.ndarray
    trajectories: dict[str, np.ndarray]
    explained: Sequence[float] | None = None

    @classmethod
    def read(cls, folder: Path) -> Landscape:
        """Read the files that the runtime has just written."""
        description = _files.read_json(folder / "landscape.json")
        points = description["grid"]
        grid = _read_csv(folder / "grid.csv")[["alpha", "beta", "loss"]].to_numpy(float)
        alpha, beta, loss = grid.T.reshape(3, points, points)
        trajectories = {}
        if (file := folder / "trajectory.csv").exists():
            for name, rows in _read_csv(file).groupby("trajectory", sort=False):
                trajectories[name] = rows[["alpha", "beta"]].to_numpy(float)
        explained = description.get("explained")
        if explained is not None:
            explained = np.array(explained, dtype=float)  # null becomes NaN
        return cls(description["about"], alpha[0], beta[:, 0], loss, trajectories, explained)

    @property
    def title(self) -> str:
        return f"Loss landscape: {self.name}"

    def axis_label(self, axis: int) -> str:
        prefix = f"{_AXES[axis]}: {('first', 'second')[axis]}"
        if self.explained is None:
            return f"{prefix} random direction"
        return f"{prefix} principal direction, {100 * self.explained[axis]:.1f} % of the variance"


class LossScale:
    """Maps losses to heights from 0 to 1: logarithmically if they span a wide range.

    Attributes:
        levels: Round losses between the lowest and the highest, ascending.
        bands: The heights that bound the colored bands: 0, those of `levels`, and 1.
    """

    def __init__(self, loss: np.ndarray) -> None:
        finite = loss[np.isfinite(loss)]
        low, high = (float(finite.min()), float(finite.max())) if finite.size else (0.0, 0.0)
        self._low, self._high = low, high
        self._logarithmic = low > 0 and high >= _LOGARITHMIC_RATIO * low
        self.levels = _logarithmic_levels(low, high) if self._logarithmic else _levels(low, high)
        self.bands = np.array([0, *self.height(self.levels), 1])

    def height(self, loss: np.ndarray) -> np.ndarray:
        """Return the heights of losses. NaN and infinity count as the highest loss."""
        low, high = self._low, self._high
        if low == high:
            return np.zeros_like(loss)
        loss = np.where(np.isfinite(loss), loss, high)
        if self._logarithmic:
            loss, low, high = np.log(loss), np.log(low), np.log(high)
        return np.clip((loss - low) / (high - low), 0, 1)

    def colors(self) -> dict[str, Any]:
        """Return the arguments of matplotlib that give each band of heights one color."""
        return {"cmap": style.SHADES, "norm": BoundaryNorm(self.bands, style.SHADES.N)}

    def labels(self) -> list[str]:
        """Return `levels` as text, with enough digits to tell them apart."""
        return [f"{level:.10g}" for level in self.levels]


@style.context()
def contour_figure(landscape: Landscape) -> Figure:
    """Draw filled contours of the loss, and the trajectories from a hollow to a filled marker."""
    scale = LossScale(landscape.loss)
    grid = (landscape.alpha, landscape.beta, scale.height(landscape.loss))
    figure, bottom = _titled_figure(landscape)
    figure.set_layout_engine("constrained", rect=(0, bottom, 1, 1 - bottom))
    axes = figure.subplots()
    filled = axes.contourf(*grid, levels=scale.bands, **scale.colors())
    if scale.levels.size:
        axes.contour(*grid, levels=scale.bands[1:-1], colors=style.QUIET, linewidths=0.5)
    bar = figure.colorbar(filled, label="loss")
    bar.set_ticks(scale.bands[1:-1].tolist(), labels=scale.labels())
    axes.autoscale(False)  # trajectories may leave the grid
    for index, points in enumerate(landscape.trajectories.values()):
        marker = "." if len(points) <= _MARKERS_MAX else ""
        (line,) = axes.plot(*points.T, marker=marker, markersize=4, **_line_style(index))
        color = line.get_color()
        axes.scatter(*points[0], color=style.PAPER, edgecolors=color, linewidths=1.4, zorder=3)
        axes.scatter(*points[-1], color=color, zorder=3)
    axes.set(xlabel=landscape.axis_label(0), ylabel=landscape.axis_label(1))
    axes.grid(False)
    return figure


@style.context()
def surface_figure(landscape: Landscape) -> Figure:
    """Draw the loss as a surface, with the trajectories on it."""
    scale = LossScale(landscape.loss)
    heights = scale.height(landscape.loss)
    figure, bottom = _titled_figure(landscape)
    figure.set_layout_engine("none")  # it cannot measure 3D axes
    area = (0, bottom + 0.05, 0.94, 0.86 - bottom)
    axes: Any = figure.add_axes(area, projection="3d", computed_zorder=False)  # Axes3D is untyped
    axes.plot_surface(
        *np.meshgrid(landscape.alpha, landscape.beta),
        heights,
        rcount=_SURFACE_CELLS_MAX,
        ccount=_SURFACE_CELLS_MAX,
        edgecolor=style.FRAME,
        linewidth=0.25,
        **scale.colors(),
    )
    for index, points in enumerate(landscape.trajectories.values()):
        axes.plot(*points.T, _heights_at(points, landscape, heights), **_line_style(index))
    # The lowest corner goes in front, where it hides the least.
    corners = {-135: heights[0, 0], -45: heights[0, -1], 45: heights[-1, -1], 135: heights[-1, 0]}
    axes.view_init(elev=35, azim=min(corners, key=lambda angle: corners[angle]))
    axes.set(xlim=landscape.alpha[[0, -1]], ylim=landscape.beta[[0, -1]], zlim=(0, 1))
    axes.set(xlabel=_AXES[0], ylabel=_AXES[1], zlabel="loss")
    caption = f"{landscape.axis_label(0)}\n{landscape.axis_label(1)}"
    figure.text(0.02, 0.93, caption, color=style.QUIET, verticalalignment="top")
    axes.set_zticks(scale.bands[1:-1], labels=scale.labels())
    for axis in (axes.xaxis, axes.yaxis):
        axis.set_major_locator(MaxNLocator(5, steps=[1, 2, 5, 10]))
    for axis in (axes.xaxis, axes.yaxis, axes.zaxis):
        axis.pane.set_visible(False)
    return figure


def main(arguments: Sequence[str]) -> None:
    """Draw figures. The arguments are the directory and names such as contour.svg."""
    folder, *names = map(Path, arguments)
    landscape = Landscape.read(folder)
    figures = {"contour": contour_figure(landscape), "surface": surface_figure(landscape)}
    for name in names:
        style.save(figures[name.stem], folder / name, landscape.title)


def _read_csv(file: Path) -> pd.DataFrame:
    with _files.open_regular(file) as stream:
        return pd.read_csv(
            stream, converters={"trajectory": without_formula_guard}, encoding_errors="replace"
        )


def _levels(low: float, high: float) -> np.ndarray:
    levels = np.asarray(MaxNLocator(_LEVELS_MAX, steps=[1, 2, 5, 10]).tick_values(low, high))
    return levels[(low < levels) & (levels < high)]


def _logarithmic_levels(low: float, high: float) -> np.ndarray:
    """Return at most `_LEVELS_MAX` round losses in the range, with as many per decade as fit."""
    decades = 10 ** np.arange(np.floor(np.log10(low)), np.log10(high))
    for factors in ([1, 1.5, 2, 3, 5, 7], [1, 2, 5], [1]):
        levels = np.outer(decades, factors).ravel()
        levels = levels[(low < levels) & (levels < high)]
        if len(levels) <= _LEVELS_MAX:
            return levels
    return levels[:: len(levels) // _LEVELS_MAX + 1]


def _heights_at(points: np.ndarray, landscape: Landscape, heights: np.ndarray) -> np.ndarray:
    """Interpolate `heights` bilinearly at `points`; NaN outside the grid."""
    outside = {"left": np.nan, "right": np.nan}
    in_rows = np.array(
        [np.interp(points[:, 0], landscape.alpha, row, **outside) for row in heights]
    )
    return np.array(
        [
            np.interp(beta, landscape.beta, column, **outside)
            for beta, column in zip(points[:, 1], in_rows.T)
        ]
    )


def _line_style(index: int) -> dict[str, Any]:
    return {
        # The first color is that of the surface.
        "color": style.PALETTE[(index + 1) % len(style.PALETTE)],
        "linestyle": style.DASHES[(index + index // len(style.PALETTE)) % len(style.DASHES)],
        "path_effects": [patheffects.withStroke(linewidth=2.6, foreground=style.PAPER)],
    }


def _titled_figure(landscape: Landscape) -> tuple[Figure, float]:
    """Return a figure with title and legend, and the share of its height that the legend takes."""
    names = [label(name, _NAME_CHARACTERS_MAX) for name in landscape.trajectories]
    columns = max(1, _LEGEND_ROW_CHARACTERS // (max(map(len, names), default=0) + 8))
    names = names[: columns * _LEGEND_ROWS_MAX]
    legend_height = 0.1 + 0.19 * math.ceil(len(names) / columns)  # in inches
    figure = style.new_figure(6.6, 5.8 + legend_height)
    figure.suptitle(label(landscape.title, _NAME_CHARACTERS_MAX), fontsize=10.5, fontweight="bold")
    if names:
        lines = [Line2D([], [], **_line_style(index)) for index in range(len(names))]
        figure.legend(lines, names, loc="lower center", ncol=columns)
    return figure, legend_height / figure.get_figheight()
