"""What a study consists of: tables whose rows and columns override a base scenario.

A study is a set of runs, such as a sweep over learning rates. `study_file` parses its file into
these classes. Each cell of a table is a scenario, which runs once per seed and fold.
"""

from __future__ import annotations

import math
import re
from dataclasses import dataclass
from pathlib import Path

from .._files import is_plain_name

_EVALUATED_PREFIXES = ("mean_val_", "mean_test_", "worst_test_", "mean_model_test_")
#: With the name of a metric of the model, these form fields of summary.json.
FIELD_PREFIXES = ("mean_train_", *_EVALUATED_PREFIXES)
#: The cost of first reaching `Study.target`, a test score; unrelated to a scenario's [target].
TARGET_FIELDS = ("seconds_to_target", "bytes_to_target")


@dataclass(frozen=True)
class Line:
    """A row or column: its label, and the `key=value` overrides of its cells."""

    name: str
    settings: tuple[str, ...] = ()


@dataclass(frozen=True)
class Published:
    """A paper's results for a cell, to compare with: scaled values, and how many runs diverged."""

    values: tuple[float, ...] = ()
    diverged: int = 0

    def __bool__(self) -> bool:
        return bool(self.values or self.diverged)


@dataclass(frozen=True)
class Cell:
    """A scenario that runs once per seed and fold.

    Attributes:
        name: "table/row/column" as a relative path.
        row, column: The labels.
        settings: The overrides of the table, the row and the column, in this order.
    """

    name: str
    row: str
    column: str
    settings: tuple[str, ...]
    published: Published

    def matches(self, text: str) -> bool:
        """Return whether the name contains `text`, given as labels or in path form."""
        parts = (slugify(part) if part.strip(" ") else "" for part in text.split("/"))
        return "/".join(parts) in self.name


@dataclass(frozen=True)
class Stopping:
    """The early stopping of a search.

    Attributes:
        rule: "median" or "halving".
        min_epochs: The first epoch at which trials are compared.
        min_steps: Replaces `min_epochs` for runs that count steps; 0 if it is not set.
        eta: Successive halving keeps one in `eta` configurations.
    """

    rule: str
    min_epochs: int = 1
    min_steps: int = 0
    eta: int = 3


@dataclass(frozen=True, eq=False)
class Table:
    """The cross product of rows and columns.

    Attributes:
        rows: The cells, by row and column.
        folds: The number of cross-validation folds; 0 for the scenario's own validation split.
        is_search: Whether rows come from a grid or random search, and are ranked.
        searched_keys: The scenario keys that this search varies.
    """

    title: str
    rows: list[list[Cell]]
    folds: int = 0
    is_search: bool = False
    stopping: Stopping | None = None
    searched_keys: tuple[str, ...] = ()

    def fold_settings(self, fold: int) -> list[str]:
        return [f"data.folds={self.folds}", f"data.fold={fold}"] if self.folds else []

    @property
    def folder(self) -> str:
        return slugify(self.title)

    @property
    def columns(self) -> list[str]:
        return [cell.column for cell in self.rows[0]]

    @property
    def cells(self) -> list[Cell]:
        return [cell for row in self.rows for cell in row]


@dataclass(frozen=True)
class Metric:
    """A tabulated value: a field of summary.json, `seconds_to_target` or `bytes_to_target`.

    Tables show it multiplied by `scale`, such as 100 for percent, with `digits` decimals. A value
    is called scaled after that multiplication, and unscaled before.
    """

    name: str
    title: str
    scale: float = 1.0
    digits: int = 2

    @property
    def needs_target(self) -> bool:
        return self.name in TARGET_FIELDS


@dataclass(frozen=True)
class Objective:
    """A metric of the model, such as "acc": whether to minimize it, and how to display it."""

    name: str = "acc"
    #: None if nothing declares the direction; the study then ranks nothing by this metric.
    minimize: bool | None = False
    scale: float = 100.0
    digits: int = 2

    def score(self, value: float) -> float:
        """Map a value to a scale on which larger is better and NaN is worst."""
        return -math.inf if math.isnan(value) else -value if self.minimize else value


@dataclass(frozen=True)
class Study:
    """The content of a study file.

    Attributes:
        metric: The value in the main tables, which ranks the rows of a search.
        smallest: Whether the smallest value of `metric` is the best; may be None without a search.
        tolerance: The smallest difference from a published value that the tables mark with "*".
        objective: The metric of `target` and of the learning curves: the one that `metric`
            aggregates, or else the scenario's primary metric.
        target: The mean test value of `objective`, unscaled, at which `seconds_to_target` and
            `bytes_to_target` are measured.
        secondary: Further metrics, each of which gets tables of its own.
    """

    name: str
    base: Path
    seeds: list[int]
    tables: list[Table]
    metric: Metric
    smallest: bool | None
    tolerance: float
    objective: Objective
    target: float | None
    secondary: list[Metric]


def slugify(label: str) -> str:
    """Convert a label to a path component of lowercase letters, digits, dots and dashes."""
    label = re.sub(r"(?<=\de)\+(?=\d)", "", label)  # 1e+05 must not become 1e-05
    name = re.sub("[^A-Za-z0-9.]+", "-", label).strip("-").lower()
    return name if is_plain_name(name) else "-"


def metric_of_field(field: str) -> str | None:
    """Return the metric that a field of summary.json aggregates: "f1" for "mean_test_f1"."""
    return next(
        (field[len(prefix) :] for prefix in FIELD_PREFIXES if field.startswith(prefix)), None
    )


def is_evaluated(field: str) -> bool:
    """Return whether every evaluation measures a field of summary.json, as early stopping needs."""
    return field.startswith(_EVALUATED_PREFIXES)
