"""The learning curves of a study's cells, as the mean and standard deviation over their runs.

A cell of a study's table is one scenario, which runs once per seed and cross-validation fold.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

import numpy as np

from .._errors import RunError
from ..figures.lines import Line, LineChart
from ..report import curves
from ..report.data import RunData, x_choices
from .program import Queries
from .results import CellResult


class SeedCurves:
    """Reads the runs of some cells, and charts one line per cell.

    Attributes:
        quantities: What the runs have measured, by column of metrics.csv.
        x_choices: The possible x axes, such as "epoch" or "time". The first is the default.
    """

    def __init__(self, cells: dict[str, CellResult], queries: Queries) -> None:
        """`cells` are keyed by the names of their lines."""
        self._runs: dict[str, list[RunData]] = {}
        for name, cell in cells.items():
            if not cell.is_empty:
                runs = _read_runs(cell, queries)
                self._runs[_label(name, cell, len(runs))] = runs
        runs = [run for own in self._runs.values() for run in own]
        self.quantities = _measured_quantities(runs)
        self.x_choices = x_choices(runs)

    def chart(self, metric: str, x: str) -> LineChart:
        """Chart one of `quantities` by one of `x_choices`, or raise ValueError."""
        if metric not in self.quantities:
            known = ", ".join(self.quantities) or "none"
            raise ValueError(f"the runs have no metric {metric!r}; they have: {known}")
        if x not in self.x_choices:
            raise ValueError(f"x: expected one of {', '.join(self.x_choices)}, found {x!r}")
        chart = self.quantities[metric].empty_chart(x)
        for color, (name, runs) in enumerate(self._runs.items()):
            line = mean_of_runs([curves.mean_line(run, metric, x) for run in runs], chart.steps)
            chart.lines.append(replace(line, name=name, color=color))
        if any(line.band is not None for line in chart.lines):
            chart.title += " (mean ± s.d.)"
        return chart


def mean_of_runs(lines: Sequence[Line], by_cost: bool) -> Line:
    """Return the mean of `lines`, in a band of one sample standard deviation if there are several.

    At each x, every run contributes its latest value. The line starts at the first x at which all
    runs have one. If x is time or bytes (`by_cost`), a run that has ended keeps its last value. If
    x is progress, such as epochs, the line ends with the shortest run.
    """
    runs = [np.array([line.x, line.y], float) for line in lines if len(line.x)]
    if not runs:
        return Line("", [], [])
    runs = [points[:, points[0].argsort(kind="stable")] for points in runs]
    # The runs are evaluated at different x, so resample each one on the union of all points.
    grid = np.unique(np.concatenate([x for x, _ in runs]))
    grid = grid[grid >= max(x[0] for x, _ in runs)]
    if not by_cost:
        grid = grid[grid <= max(grid[0], min(x[-1] for x, _ in runs))]
    y = np.array([values[x.searchsorted(grid, side="right") - 1] for x, values in runs])
    with np.errstate(all="ignore"):  # values that are not finite leave a gap
        line = Line("", grid, y.mean(axis=0))
        if len(runs) > 1:
            deviation = y.std(axis=0, ddof=1)
            line.band = (line.y - deviation, line.y + deviation)
    return line


def _read_runs(cell: CellResult, queries: Queries) -> list[RunData]:
    """Return the readable runs that completed or were stopped early."""
    runs = []
    for trial in cell.trials:
        if trial.is_over and (trial.result is None or trial.result.value is not None):
            with suppress(RunError):
                runs.append(queries.metrics(trial.folder))
    return runs


def _label(name: str, cell: CellResult, drawn: int) -> str:
    if drawn == len(cell.trials):
        return name
    diverged = f", {cell.diverged} diverged" if cell.diverged else ""
    return f"{name} ({drawn} of {len(cell.trials)} runs{diverged})"


def _measured_quantities(runs: Sequence[RunData]) -> dict[str, curves.Quantity]:
    of_nodes = curves.quantities(runs)
    of_mean_model = [
        replace(
            quantity,
            column=f"mean_model_{quantity.column}",
            title=f"{quantity.title} of the global model",
        )
        for quantity in of_nodes
    ]
    measured = {key for run in runs for row in run.rows for key in row if row[key] is not None}
    return {
        quantity.column: quantity
        for quantity in of_nodes + of_mean_model
        if quantity.column in measured
    }
