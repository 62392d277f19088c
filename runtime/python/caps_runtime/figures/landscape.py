"""Draws the loss surface that `caps_runtime landscape` has evaluated."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from matplotlib import patheffects
from matplotlib.axes import Axes
from matplotlib.colors import BoundaryNorm
from matplotlib.figure import Figure
from matplotlib.ticker import MaxNLocator

from .. import _files
from . import style

_LEVELS_MAX = 12
#: The scale is logarithmic from this ratio of the highest to the lowest loss.
_LOGARITHMIC_RATIO = 5
#: Longer trajectories are drawn without markers.
_MARKERS_MAX = 60
#: With more cells per side, the outlines of a surface would cover it.
_SURFACE_CELLS_MAX = 75
_LEGEND_ENTRIES_MAX = 20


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
        """Read the files that the program has just written."""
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
        prefix = ("\N{GREEK SMALL LETTER ALPHA}: first", "\N{GREEK SMALL LETTER BETA}: second")[
            axis
        ]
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
    figure = style.new_figure(6.6, 6)
    axes = figure.subplots()
    filled = axes.contourf(*grid, levels=scale.bands, **scale.colors())
    if scale.levels.size:
        axes.contour(*grid, levels=scale.bands[1:-1], colors=style.QUIET, linewidths=0.5)
    bar = figure.colorbar(filled, label="loss")
    bar.set_ticks(scale.bands[1:-1], labels=scale.labels())
    axes.autoscale(False)  # trajectories may leave the grid
    for index, points in enumerate(landscape.trajectories.values()):
        marker = "." if len(points) <= _MARKERS_MAX else ""
        (line,) = axes.plot(*points.T, marker=marker, **_line_style(index))
        color = line.get_color()
        axes.scatter(*points[0], color=style.PAPER, edgecolors=color, linewidths=1.4, zorder=3)
        axes.scatter(*points[-1], color=color, zorder=3)
    axes.set(xlabel=landscape.axis_label(0), ylabel=landscape.axis_label(1))
    axes.grid(False)
    _add_title_and_legend(axes, landscape)
    return figure


@style.context()
def surface_figure(landscape: Landscape) -> Figure:
    """Draw the loss as a surface, with the trajectories on it."""
    scale = LossScale(landscape.loss)
    heights = scale.height(landscape.loss)
    figure = style.new_figure(6.6, 6.2)
    axes = figure.add_subplot(projection="3d", computed_zorder=False)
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
    axes.view_init(elev=35, azim=min(corners, key=corners.get))
    axes.set(xlim=landscape.alpha[[0, -1]], ylim=landscape.beta[[0, -1]], zlim=(0, 1))
    axes.set(xlabel=landscape.axis_label(0), ylabel=landscape.axis_label(1), zlabel="loss")
    axes.set_zticks(scale.bands[1:-1], labels=scale.labels())
    axes.set_box_aspect((4, 4, 3), zoom=0.9)  # the layout leaves no room for the labels
    for axis in (axes.xaxis, axes.yaxis):
        axis.set_major_locator(MaxNLocator(5))
    for axis in (axes.xaxis, axes.yaxis, axes.zaxis):
        axis.pane.set_visible(False)
    _add_title_and_legend(axes, landscape)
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
        return pd.read_csv(stream, converters={"trajectory": str}, encoding_errors="replace")


def _levels(low: float, high: float) -> np.ndarray:
    levels = MaxNLocator(_LEVELS_MAX, steps=[1, 2, 5, 10]).tick_values(low, high)
    return levels[(low < levels) & (levels < high)]


def _logarithmic_levels(low: float, high: float) -> np.ndarray:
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
        "linestyle": style.DASHES[index % len(style.DASHES)],
        "path_effects": [patheffects.withStroke(linewidth=2.6, foreground=style.PAPER)],
    }


def _add_title_and_legend(axes: Axes, landscape: Landscape) -> None:
    axes.set_title(style.literal(landscape.title))
    if names := [style.literal(name) for name in landscape.trajectories][:_LEGEND_ENTRIES_MAX]:
        characters_per_row = 90
        columns = max(1, characters_per_row // (max(map(len, names)) + 10))
        lines = axes.lines[: len(names)]
        axes.legend(lines, names, loc="upper center", bbox_to_anchor=(0.5, -0.1), ncol=columns)
