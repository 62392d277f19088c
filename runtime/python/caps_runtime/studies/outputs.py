"""What a study hands to its user: the table, the figure, study.html, and the console's text."""

from __future__ import annotations

import math
from pathlib import Path
from typing import Any

import pandas as pd

from .. import _files
from .._console import wrapped
from .._csv_text import with_formula_guard
from .._errors import printable
from ..figures import style
from ..report import page
from ..report.curves import COSTS
from .cell_result import CellResult, cell_results
from .finished import Finished
from .program import Queries
from .result_table import ResultTable
from .seed_curves import SeedCurves
from .table_layout import BEST
from .text import shortest


def write(finished: Finished, queries: Queries) -> str:
    """Write table.{csv,md,tex}, figure.{pdf,svg} and study.html. Return the text to print."""
    study, folder = finished.study, finished.folder
    results = cell_results(finished)
    table = ResultTable(study, results)
    layout, remarks = table.layout(), _remarks(finished, results)
    cells = table.statistics().rename(columns=with_formula_guard)
    texts = cells.select_dtypes(exclude=["number", "bool"]).columns
    cells[texts] = cells[texts].map(with_formula_guard)
    csv = cells.to_csv(index=False, float_format=shortest)
    _files.write(folder / "table.csv", csv)
    _files.write(folder / "table.md", printable(table.markdown()))
    _files.write(folder / "table.tex", printable(layout.latex()))

    curves = SeedCurves(study, results, queries)
    first, *others = (x for x in curves.x_choices if x in (curves.x_choices[0], *COSTS))
    if figure := curves.figure(first):
        _files.write(folder / "figure.svg", figure.svg)
        _files.write(folder / "figure.pdf", style.to_pdf(figure.figure))
    else:  # an earlier figure would not belong to this table
        for name in ("figure.svg", "figure.pdf"):
            _files.remove(folder / name)
    html = page.render(
        Path(__file__).with_name("study.html"),
        title=study.name,
        subtitle="",
        program_version=queries.version(),
        figure=figure,
        has_band=len(study.seeds) > 1,
        table=layout.for_page(),
        caption=table.caption("Bold"),
        remarks=remarks,
        further_figures=list(filter(None, map(curves.figure, others))),
    )
    _files.write(folder / "study.html", html)

    path = f"{'Figure and table' if figure else 'Table'}: {folder / 'study.html'}"
    notes = printable("\n".join([table.caption(BEST), *remarks]))
    return printable(f"{layout.console()}\n{wrapped(notes)}\n{path}\n")


def as_json(finished: Finished) -> dict[str, Any]:
    """Return the results for `--json`, in the units of summary.json."""
    study, results = finished.study, cell_results(finished)
    table = ResultTable(study, results)
    fields = dict.fromkeys([study.metric, *(measure.field for measure in table.measures)])
    cells = [
        {
            "name": result.cell.name,
            "method": result.cell.method,
            "setting": result.cell.setting,
            "chosen": result.chosen,
            "metrics": {field: _sample_json(result.values(field)) for field in fields},
            "diverged": result.diverged,
            "failed": result.failed,
            "degraded": result.degraded,
            "warnings": result.warnings,
            "published": {
                "values": result.cell.published.values,
                "diverged": result.cell.published.diverged,
            },
            "differs": result.differs(table.metric.scale),
        }
        for result in results
    ]
    return {
        "study": study.name,
        "folder": str(finished.folder),
        "exit_code": finished.failure()[0],
        "metric": study.metric,
        "seeds": study.seeds,
        "runs_made": finished.runs_made,
        "runs_before": finished.runs_before,
        "cells": cells,
    }


def _remarks(finished: Finished, results: list[CellResult]) -> list[str]:
    """Return the notes on what the times assume, and the warnings of the runs and the searches."""
    lines = sorted({note for result in results for note in result.notes})
    lines += (f"Error in {problem}" for problem in finished.unknown_columns())
    for result in results:
        if result.warnings:
            first, *others = result.warnings
            more = f" (and {len(others)} more)" if others else ""
            lines.append(f"Warning in {result.cell.label}: {first}{more}")
    return lines + [text for search in finished.searches.values() for text in search.warnings]


def _sample_json(values: list[float]) -> dict[str, Any]:
    sample = pd.Series(values, dtype=float)
    mean, deviation = (
        float(value) if math.isfinite(value) else None for value in (sample.mean(), sample.std())
    )
    return {"runs": len(values), "mean": mean, "deviation": deviation}
