"""Refuses, before any training, a column that the runs of a study will not report.

Without this check, a misspelled field of summary.json would show only after the runs. Only those
can tell which metrics a protocol logs, so other names pass unless they resemble a field.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Container, Iterator, Sequence
from typing import Any

from .columns import LOGGED
from .definition import FIELD_PREFIXES, TARGET_FIELDS, Cell, metric_of_field
from .program import Queries
from .source import Entry, assigned_values

#: The numbers in summary.json that do not aggregate a metric of the model.
RUN_FIELDS = (
    "bytes_between_sites",
    "bytes_sent",
    "compute_utilization",
    "consensus_distance",
    "epsilon",
    "exit_code",
    "extrapolated_seconds_max",
    "extrapolated_seconds_min",
    "goodput",
    "messages_sent",
    "parameters",
    "peak_memory_bytes",
    "processes",
    "seed",
    "startup_seconds",
    "steps",
    "steps_per_second",
    "threads",
    "tokens_per_second",
    "virtual_seconds",
    "wall_seconds",
)
#: The similarity from which a name counts as a misspelled field.
_MISSPELLED_MIN = 0.85
#: The tables of a scenario that decide which metrics it has.
_DECIDING_TABLES = ("task.", "data.", "model.", "target.")


def check_metric(
    entry: Entry,
    cells: list[Cell],
    *,
    overrides: Sequence[str],
    functions: Container[str],
    queries: Queries,
) -> None:
    """Raise InputError if no cell reports the column in `entry`. This may load data and models."""
    name = entry.scalar(str)
    # The study itself derives `TARGET_FIELDS`, the time and bytes until a given test score.
    if name in RUN_FIELDS + TARGET_FIELDS or name in functions:
        return
    if not name:
        entry.expected("the name of a column")
    key = "secondary" if entry.path[0] == "secondary" else "metric"
    problem = f"{key}: the runs report no '{name}'"
    as_logged = f" If the protocol logs it, write '{LOGGED}.{name}'."
    resembles_score = re.match(r"(mean_model_|mean_|worst_)?(train|val|test)_[^.]+$", name)
    if not resembles_score:
        if close := difflib.get_close_matches(name, RUN_FIELDS + TARGET_FIELDS, 1, _MISSPELLED_MIN):
            entry.fail(f"{problem}; did you mean '{close[0]}'?{as_logged}")
        return
    fields: dict[str, None] = {}
    for cell in _distinct_cells(cells):
        evaluation = queries.evaluation(cell.base, [*cell.settings, *overrides])
        if evaluation is None or (evaluation["has_task"] and name.startswith("mean_train_")):
            return  # only a run can tell, as for the metrics that a task's loss returns
        # Tuning holds out validation samples if the scenario has none.
        evaluation["has_validation"] |= entry.path[0] == "tuning"
        fields |= dict.fromkeys(_fields(evaluation))
        if name in fields:
            return
    advice = _advice(name, list(fields))
    can_be_logged = metric_of_field(name) is None and advice.endswith("?")
    entry.fail(f"{problem}; {advice}{as_logged if can_be_logged else ''}")


def _distinct_cells(cells: list[Cell]) -> Iterator[Cell]:
    """Yield one cell for each combination of model and data."""
    seen = set()
    for cell in cells:
        values = assigned_values(cell.settings).items()
        deciding = frozenset(item for item in values if item[0].startswith(_DECIDING_TABLES))
        if (cell.base, deciding) not in seen:
            seen.add((cell.base, deciding))
            yield cell


def _fields(evaluation: dict[str, Any]) -> list[str]:
    prefixes = [
        prefix for prefix in FIELD_PREFIXES if prefix != "mean_val_" or evaluation["has_validation"]
    ]
    return [prefix + name for name in evaluation["metrics"] for prefix in prefixes]


def _advice(name: str, fields: list[str]) -> str:
    if name.startswith("mean_val_") and "mean_val_loss" not in fields:
        return "there is no validation set, so set data.validation"
    close = difflib.get_close_matches(name, fields, n=1)
    return f"did you mean '{close[0]}'?" if close else f"choose one of: {', '.join(fields)}"
