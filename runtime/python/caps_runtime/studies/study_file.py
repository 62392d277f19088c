"""Parses and validates the TOML file of a study, a sweep whose tables vary a base scenario.

runtime/experiments/study/README.md lists the keys. A `Line` is a name with scenario overrides. A
cell combines those of its table, row and column, and runs once per seed and fold. The key
``target`` is a score to reach, unrelated to a scenario's [target].
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from . import search_space
from .definition import (
    TARGET_FIELDS,
    Cell,
    Line,
    Metric,
    Objective,
    Published,
    Stopping,
    Study,
    Table,
    is_evaluated,
    metric_of_field,
    slugify,
)
from .source import Document, Entry, Keys

_FOLDS_MAX = 10_000


def parse(
    document: Document,
    name: str,
    find_objective: Callable[[Path, list[Cell], str | None], Objective],
    check_metric: Callable[[Entry, Path, list[Table]], None],
    base_settings: tuple[str, ...] = (),
) -> Study:
    """Parse a study.

    Args:
        find_objective: Looks up a metric, or the primary one for None, in the scenarios that a
            base scenario and cells define.
        check_metric: Refuses a metric that those scenarios do not report.
        base_settings: Overrides that precede those of each table.

    Raises:
        InputError: With file, line and key.
    """
    keys = Keys(document.root())
    base = (document.file.parent if document.file else Path()) / keys.require("base").scalar(str)
    seeds = _read_seeds(keys.require("seeds"))
    field = keys.get("metric", "")
    tolerance = keys.finite("tolerance", 2.0)
    tables = _TableReader(keys, field, base_settings).read_all()
    # Report a misspelled key now, because looking up the objective may load a dataset. The keys
    # that are read after that must first be marked as known.
    for key in ("scale", "digits", "best", "target", "secondary"):
        keys.find(key)
    keys.finish()

    if field in TARGET_FIELDS:
        keys.require("metric").fail(f"metric: move '{field}' to a [[secondary]] table")
    for entry in _metric_entries(keys):
        check_metric(entry, base, tables)
    # For a metric of the model, the default scale, digits and direction come from the scenario.
    cells = [cell for table in tables for cell in table.cells]
    objective = find_objective(base, cells, metric_of_field(field))
    field = field or f"mean_test_{objective.name}"
    aggregates = metric_of_field(field) is not None
    usual = objective if aggregates else Objective(field, minimize=None, scale=1.0, digits=2)
    metric = Metric(
        field, field, keys.finite("scale", usual.scale), _read_digits(keys, usual.digits)
    )
    needs_direction = any(table.is_search for table in tables) or (
        aggregates and keys.find("target")
    )
    smallest = _read_direction(keys, field, usual.minimize, is_needed=bool(needs_direction))
    if aggregates:
        objective = replace(objective, minimize=smallest)
    target = _read_target(keys.find("target"), objective)
    secondary = _read_secondary(keys)
    return Study(
        name, base, seeds, tables, metric, smallest, tolerance, objective, target, secondary
    )


def _metric_entries(study: Keys) -> list[Entry]:
    secondary = study.find("secondary")
    owners = [study, *(secondary.tables() if secondary else [])]
    return [entry for keys in owners if (entry := keys.find("metric"))]


def _read_direction(
    keys: Keys, field: str, declared: bool | None, *, is_needed: bool
) -> bool | None:
    """Return whether the smallest value of `field` is the best; None if that is unknown."""
    if declared is None and field.startswith("worst_test_"):
        keys.require("metric").fail(
            f"metric: '{field}' needs a direction in the scenario; add evaluation.metric = "
            f'"{metric_of_field(field)}" and evaluation.mode = "min" or "max" there'
        )
    if best := keys.find("best"):
        if best.scalar(str) not in ("largest", "smallest"):
            best.expected('"largest" or "smallest"')
        return best.value == "smallest"
    if declared is None and is_needed:
        keys.require("metric").fail(
            f"metric: '{field}' does not declare whether lower or higher values are better; "
            'add best = "smallest" or best = "largest"'
        )
    return declared


def _read_seeds(entry: Entry) -> list[int]:
    seeds = [item.scalar(int) for item in entry.items("an array of integers")]
    if not seeds or min(seeds) < 0 or len(set(seeds)) < len(seeds):
        entry.expected("one or more distinct non-negative integers")
    return seeds


def _read_digits(keys: Keys, default: int = 2) -> int:
    digits = keys.get("digits", default)
    if not 0 <= digits <= 9:
        keys.require("digits").expected("an integer from 0 to 9")
    return digits


def _read_target(entry: Entry | None, objective: Objective) -> float | None:
    """Return the test score at which `seconds_to_target` and `bytes_to_target` are measured."""
    if entry is None:
        return None
    target = entry.finite()
    if objective.name == "acc" and not 0 < target <= 1:
        entry.expected(
            'an accuracy in (0, 1]; for another target, set metric, such as "mean_test_loss"'
        )
    return target


def _read_secondary(study: Keys) -> list[Metric]:
    target, entry = study.find("target"), study.find("secondary")
    metrics = []
    for keys in entry.tables() if entry else []:
        name = keys.require("metric").scalar(str)
        metric = Metric(
            name, keys.get("title", name), keys.finite("scale", 1.0), _read_digits(keys)
        )
        keys.finish()
        if metric.needs_target and not target:
            keys.require("metric").fail(f"{name}: requires the top-level key target")
        metrics.append(metric)
    if target and not any(metric.needs_target for metric in metrics):
        target.fail(
            "target is unused; add a [[secondary]] table with "
            'metric = "seconds_to_target" or "bytes_to_target"'
        )
    return metrics


class _TableReader:
    """Reads the [[table]] entries of a study file.

    A table without rows or columns of its own uses the top-level ones. The reader also checks that
    no two tables or cells would write to the same directory.
    """

    def __init__(self, study: Keys, field: str, base_settings: tuple[str, ...]) -> None:
        self._study = study
        self._field = field
        self._base_settings = base_settings
        self._unused = {kind: entry for kind in ("column", "row") if (entry := study.find(kind))}
        self._folders: set[str] = set()
        self._cell_names: set[str] = set()

    def read_all(self) -> list[Table]:
        tables = [self._read(keys) for keys in self._study.require("table").tables()]
        for kind, entry in self._unused.items():
            entry.fail(f"{kind}: unused, because every table defines its own {kind}s")
        return tables

    def _read(self, keys: Keys) -> Table:
        whole = Line(keys.require("title").scalar(str), self._base_settings + _read_settings(keys))
        if (folder := slugify(whole.name)) in self._folders:
            keys.require("title").fail(
                f"title: another table also writes to the directory '{folder}'; "
                "titles must differ in ASCII letters or digits"
            )
        self._folders.add(folder)
        folds = keys.get("folds", 0)
        if folds != 0 and not 2 <= folds <= _FOLDS_MAX:
            keys.require("folds").expected(f"2 or more, at most {_FOLDS_MAX}")
        searched = search_space.read_rows(keys)
        stopping = _read_stopping(keys, self._field, is_search=bool(searched))
        has_rows, has_columns = keys.find("row"), keys.find("column") or self._study.find("column")
        keys.finish()

        # A table without columns gets a single one. Only a search may lack rows; its generated rows
        # follow any that are listed.
        columns = [] if has_columns else [Line("value")]
        for column in self._lines(keys, "column") if has_columns else []:
            columns.append(_read_line(column))
            column.finish()
        rows = []
        for row in self._lines(keys, "row") if has_rows or not searched else []:
            line, published = _read_line(row), _read_published(row, len(columns))
            row.finish()
            rows.append(self._cells(whole, line, columns, published, row.table))
        unpublished = [Published()] * len(columns)
        rows += [self._cells(whole, line, columns, unpublished, keys.table) for line in searched]
        varied = search_space.searched_keys(keys)
        return Table(whole.name, rows, folds, bool(searched), stopping, varied)

    def _lines(self, table: Keys, kind: str) -> list[Keys]:
        """Return a table's own rows or columns, or else the top-level ones."""
        if not table.find(kind) and (shared := self._study.find(kind)):
            self._unused.pop(kind, None)
            return shared.tables()
        return table.require(kind).tables()

    def _cells(
        self, table: Line, row: Line, columns: list[Line], published: list[Published], place: Entry
    ) -> list[Cell]:
        cells = []
        for column, reference in zip(columns, published):
            name = "/".join(slugify(line.name) for line in (table, row, column))
            if name in self._cell_names:
                place.fail(f"duplicate cell name {name}")
            self._cell_names.add(name)
            settings = table.settings + row.settings + column.settings
            cells.append(Cell(name, row.name, column.name, settings, reference))
        return cells


def _read_settings(keys: Keys) -> tuple[str, ...]:
    entry = keys.find("set")
    return tuple(item.scalar(str) for item in entry.items("an array of strings")) if entry else ()


def _read_line(keys: Keys) -> Line:
    return Line(keys.require("name").scalar(str), _read_settings(keys))


def _read_published(row: Keys, columns: int) -> list[Published]:
    entry = row.find("published")
    if entry is None:
        return [Published()] * columns
    shape = f"an array of {columns} values, one for each column"
    cells = entry.items(shape)
    if len(cells) != columns:
        entry.expected(shape)
    return [Published() if cell.value == "" else _read_published_runs(cell) for cell in cells]


def _read_published_runs(cell: Entry) -> Published:
    what = (
        'a number, "NC" for a run that did not converge, an array of these for several runs, or ""'
    )
    runs = cell.items(what) if isinstance(cell.value, list) else [cell]
    converged = [run for run in runs if run.value != "NC"]
    if any(type(run.value) not in (int, float) for run in converged):
        cell.expected(what)
    return Published(tuple(run.finite() for run in converged), len(runs) - len(converged))


def _read_stopping(keys: Keys, field: str, *, is_search: bool) -> Stopping | None:
    rule = keys.get("stopping", "none")
    if rule not in ("median", "halving", "none"):
        keys.require("stopping").expected('"median", "halving" or "none"')
    for key in ("min_epochs", "min_steps"):
        if (entry := keys.find(key)) and (entry.scalar(int) < 1 or rule == "none"):
            entry.fail(f"{key}: requires stopping and must be an integer >= 1")
    if keys.find("min_epochs") and (entry := keys.find("min_steps")):
        entry.fail("min_steps: conflicts with min_epochs; remove one of them")
    if (entry := keys.find("eta")) and (entry.scalar(int) < 2 or rule != "halving"):
        entry.fail('eta: requires stopping = "halving" and must be an integer >= 2')
    if rule == "none":
        return None
    if not is_search:
        keys.require("stopping").fail("stopping: requires a search; add grid or random")
    if field and not is_evaluated(field):
        keys.require("stopping").fail(
            "stopping: metric must be measured at every evaluation: mean_test_M, worst_test_M, "
            "mean_val_M or mean_model_test_M for a metric M such as acc or loss"
        )
    return Stopping(rule, keys.get("min_epochs", 1), keys.get("min_steps", 0), keys.get("eta", 3))
