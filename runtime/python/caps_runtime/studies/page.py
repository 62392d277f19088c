"""Writes study.html, with the tables, dot plots and learning curves of a study (a sweep)."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from .. import _files
from ..figures.dots import Dot, DotChart
from ..figures.lines import Axis, LineChart
from ..figures.picture import Picture
from ..figures.style import PALETTE
from ..report import page
from ..report.curves import COSTS
from ..report.table import Column, Table
from .definition import Metric, Study
from .program import Queries
from .results import CellResult, TableResult
from .seed_curves import SeedCurves

_CHART_ROWS_MAX = 60


@dataclass
class _Section:
    """What study.html shows of a table."""

    result: TableResult
    table: Table
    dots: list[Picture]
    curves: list[Picture]


def write(folder: Path, study: Study, results: list[TableResult], queries: Queries) -> None:
    """Write study.html, and a figure per table and metric into the tables' directories."""
    sections = []
    for result in results:
        dots = [chart.picture() for chart in dot_charts(study, result)]
        for picture in dots:
            _files.write(folder / result.table.folder / f"{picture.name}.svg", picture.svg)
        lines = [chart.picture() for chart in _test_curves(study, result, queries)]
        sections.append(_Section(result, _text_table(study, result), dots, lines))
    seeds = ", ".join(map(str, study.seeds))
    html = page.render(
        Path(__file__).with_name("study.html"),
        title=study.name,
        subtitle=f"{study.metric.name} from {study.base.name}, seeds {seeds}",
        program_version=queries.version(),
        metric=study.metric.name,
        tables=sections,
    )
    _files.write(folder / "study.html", html)


def dot_charts(study: Study, result: TableResult) -> list[DotChart]:
    """Return a dot plot per metric that has values; none if the table has one cell or too many."""
    table = result.table
    rows, columns = len(table.rows), len(table.columns)
    if rows * columns == 1 or rows > _CHART_ROWS_MAX or columns > len(PALETTE):
        return []
    charts = []
    for metric in (study.metric, *study.secondary):
        if metric is study.metric:
            title, missing, dot = table.title, "NC", _primary_dot
            axis = Axis(metric.name + (" (%)" if metric.scale == 100 else ""))
        else:
            title, dot = f"{table.title}: {metric.title}", _secondary_dot
            # "missed" means that a run never reached the test score that the study sets as its
            # target.
            axis, missing = Axis(metric.title, "log"), "missed" if metric.needs_target else "-"
        dots = {row[0].cell.row: [dot(cell, metric) for cell in row] for row in result.ranked}
        name = quote(metric.name, safe="")
        charts.append(DotChart(name, title, axis, missing, table.columns, dots))
    return [chart for chart in charts if not chart.is_empty()]


def _primary_dot(result: CellResult, metric: Metric) -> Dot | None:
    """Return a cell's mean and its published value. A diverged run puts it off the axis."""
    if result.diverged:
        return Dot(math.inf, reference=result.published.mean())
    values = result.scaled(metric)
    return None if values.empty else Dot(values.mean(), values.std(), result.published.mean())


def _secondary_dot(result: CellResult, metric: Metric) -> Dot | None:
    """Return a cell's mean. It is off the axis if a completed run lacks the metric."""
    values = result.scaled(metric)
    if len(values) < result.completed:
        return Dot(math.inf)
    return None if values.empty else Dot(values.mean(), values.std())


def _text_table(study: Study, result: TableResult) -> Table:
    texts = result.texts(study.metric)
    columns = [Column(title, str(index)) for index, title in enumerate(["", *texts])]
    keys = [column.key for column in columns]
    rows = [dict(zip(keys, row)) for row in texts.itertuples(name=None)]
    return Table("study", result.table.title, columns, rows)


def _test_curves(study: Study, result: TableResult, queries: Queries) -> Iterator[LineChart]:
    """Overlay the rows of each column, with at most as many per chart as there are colors."""
    for title, column in zip(result.table.columns, zip(*result.ranked)):
        cells = [cell for cell in column if not cell.is_empty]
        for start in range(0, len(cells), len(PALETTE)):
            named = {own.cell.row: own for own in cells[start : start + len(PALETTE)]}
            for chart in _overlays(SeedCurves(named, queries), f"test_{study.objective.name}"):
                if len(result.table.columns) > 1:
                    chart.title = f"{title}: {chart.title}"
                yield chart


def _overlays(curves: SeedCurves, metric: str) -> list[LineChart]:
    """Return the charts by position, time and bytes that have more than the final points."""
    if metric not in curves.quantities:
        return []
    charts = [curves.chart(metric, x) for x in dict.fromkeys([curves.x_choices[0], *COSTS])]
    return [
        chart
        for chart in charts
        if not chart.is_empty() and any(len(line.x) > 1 for line in chart.lines)
    ]
