"""What a study prints: progress lines, the tables as Markdown, and JSON.

A study is a sweep whose runs are called trials. In its tables, "NC" marks a run that diverged. A
trial's `outcome` says how its process ended. Its `result` is the outcome to tabulate, which is None
if early stopping ended it at a finite value.
"""

from __future__ import annotations

import math
from typing import Any

import pandas as pd

from ..report.formats import duration
from .definition import Study
from .results import CellResult, TableResult
from .text import mean_and_deviation, shortest
from .trial import Trial


def progress(study: Study, trial: Trial) -> str:
    """Describe a trial that has just ended, or that successive halving has paused."""
    return f"{trial.name}: {_state(study, trial)}"


def _state(study: Study, trial: Trial) -> str:
    def after(position: int) -> str:
        value = mean_and_deviation([trial.value_at(position)], study.metric)
        return f"{value} after {trial.unit} {position}"

    if trial.stopped_at is not None:
        return "diverged (NC)" if trial.result else f"{after(trial.stopped_at)}, stopped"
    outcome = trial.outcome
    if outcome is None:
        return after(trial.position) if trial.values else "not evaluated"
    if outcome.value is not None:
        text = mean_and_deviation([outcome.value], study.metric)
    else:
        text = "diverged (NC)" if outcome.diverged else f"failed: {outcome.error}"
    return f"{text}{', degraded' if outcome.degraded else ''}, {duration(outcome.wall_seconds)}"


def markdown(study: Study, tables: list[TableResult], trials: list[Trial]) -> str:
    """Return all tables, followed by a legend and notes on the runs."""
    blocks = []
    for result in tables:
        blocks += [f"## {result.table.title}", _markdown_table(result.texts(study.metric))]
        if warnings := result.warnings():
            blocks.append("\n".join(f"- {line}" for line in warnings))
        for metric in study.secondary:
            blocks += [f"### {metric.title}", _markdown_table(result.texts(metric))]
    notes = [_legend(study, tables), *_notes(study, trials)]
    return "\n\n".join([*blocks, "".join(f"{note}\n" for note in notes)])


def _markdown_table(texts: pd.DataFrame) -> str:
    rows = [("", *texts), *texts.itertuples(name=None)]
    escaped = ([cell.replace("|", r"\|").replace("\n", " ") for cell in row] for row in rows)
    lines = [f"| {' | '.join(row)} |" for row in escaped]
    return "\n".join([lines[0], "|" + "---|" * (1 + texts.shape[1]), *lines[1:]])


def _legend(study: Study, tables: list[TableResult]) -> str:
    """Explain the marks that the tables use."""
    cells = [cell for result in tables for row in result.rows for cell in row]
    text = f"Mean ± standard deviation over seeds {', '.join(map(str, study.seeds))}"
    if any(result.cell.published for result in cells):
        text += " (published values in parentheses)"
    if any(result.diverged or result.cell.published.diverged for result in cells):
        text += "; NC: did not converge"
    if any(result.differs for result in cells):
        text += (
            f"; *: differs from the published value by at least {shortest(study.tolerance)} "
            "and by more than two standard errors"
        )
    return f"{text}."


def _notes(study: Study, trials: list[Trial]) -> list[str]:
    notes = []
    seconds = wall_seconds(trials)
    if len(seconds) == 1:
        notes.append(f"1 run: {duration(seconds.sum())}.")
    elif not seconds.empty:
        notes.append(
            f"{len(seconds)} runs: {duration(seconds.mean())} on average, "
            f"{duration(seconds.max())} at most, {duration(seconds.sum())} in total."
        )
    finished = [
        trial.result
        for trial in trials
        if trial.is_selected and trial.result and trial.result.is_final
    ]
    diverged = sum(outcome.diverged for outcome in finished)
    if diverged:
        notes.append(f"{diverged} of {len(finished)} finished runs diverged.")
    for metric in study.secondary:
        is_known = any(trial.outcome and metric.name in trial.outcome.secondary for trial in trials)
        if len(finished) > diverged and not is_known and not metric.needs_target:
            notes.append(
                f"No run has a value for '{metric.name}'; secondary metrics are fields of "
                "summary.json, such as mean_test_loss."
            )
    return notes


def wall_seconds(trials: list[Trial]) -> pd.Series:
    """Return the training times of the trials that ended by themselves."""
    seconds = pd.Series(
        [trial.result.wall_seconds for trial in trials if trial.result], dtype=float
    )
    return seconds[seconds > 0]


def table_json(study: Study, result: TableResult) -> dict[str, Any]:
    rows = [
        {"name": row[0].cell.row, "cells": [_cell_json(study, cell) for cell in row]}
        for row in result.rows
    ]
    return {"title": result.table.title, "columns": result.table.columns, "rows": rows}


def sample_json(values: pd.Series) -> dict[str, Any]:
    mean, deviation = (
        float(value) if math.isfinite(value) else None for value in (values.mean(), values.std())
    )
    return {"runs": len(values), "mean": mean, "deviation": deviation}


def _cell_json(study: Study, result: CellResult) -> dict[str, Any]:
    published, key = result.cell.published, result.trials[0].position_key
    return {
        "name": result.cell.name,
        "value": sample_json(result.scaled(study.metric)),
        "also": {metric.name: sample_json(result.scaled(metric)) for metric in study.secondary},
        "stopped": [{key: at, "value": study.metric.scale * value} for at, value in result.stopped],
        "diverged": result.diverged,
        "failed": result.failed,
        "degraded": result.degraded,
        "warnings": result.warnings,
        "published": {"values": published.values, "diverged": published.diverged},
        "differs": result.differs,
    }
