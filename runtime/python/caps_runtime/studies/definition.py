"""What a study consists of: methods and settings, which override a base scenario.

`study_file` parses a study into these classes. Each pair of a method and a setting is a cell, which
is tuned and then runs once per seed.
"""

from __future__ import annotations

import hashlib
import math
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .._files import is_plain_name
from .._scenario import toml_value
from .columns import ColumnFunction
from .source import Entry

#: With the name of a metric of the model, these form fields of summary.json.
FIELD_PREFIXES = ("mean_train_", "mean_val_", "mean_test_", "worst_test_", "mean_model_test_")
#: The cost of first reaching `Study.target`, a test score; unrelated to a scenario's [target].
TARGET_FIELDS = ("seconds_to_target", "bytes_to_target")
#: The goodput of a run is larger for a better method, so it needs no key `best`.
GOODPUT_FIELDS = ("goodput", "attendance.goodput")
_FOLDER_BYTES_MAX = 100
#: The files that a study writes next to the directories of its cells.
_OUTPUT_FILE = re.compile(r"(table|tuning)\.(csv|md|tex)|figure\.(pdf|svg)|study\.html|best\.toml")


@dataclass(frozen=True, eq=False)
class Candidate:
    """A point of a search space: a value for each tuned scenario key."""

    values: dict[str, Any]

    @property
    def label(self) -> str:
        """A text such as "lr 0.1, momentum 0.9"."""
        return ", ".join(
            f"{short_key(key, self.values)} {value_text(value)}"
            for key, value in self.values.items()
        )

    @property
    def settings(self) -> tuple[str, ...]:
        return tuple(f"{key}={toml_value(value, key)}" for key, value in self.values.items())


@dataclass(frozen=True)
class Published:
    """A paper's results for a cell, to compare with: scaled values, and how many runs diverged."""

    values: tuple[float, ...] = ()
    diverged: int = 0

    def __bool__(self) -> bool:
        return bool(self.values or self.diverged)


@dataclass(frozen=True, eq=False)
class Cell:
    """A method in a setting.

    Attributes:
        name: "method/setting" as a relative path.
        method, setting: The labels. That of the setting is empty if the study has no settings.
        base: The scenario file.
        settings: Its `key=value` overrides: the study's, the method's, and then the setting's.
        candidates: What tuning chooses from; empty if the cell has no key to tune.
        inputs: The absolute paths of the files and directories that the study declares for it.
        sources: Where the study assigns the keys of `settings` and `candidates`, by dotted key.
            If `base` is a temporary file, its lines are included, by "file:line".
    """

    name: str
    method: str
    setting: str
    base: Path
    settings: tuple[str, ...]
    published: Published
    candidates: tuple[Candidate, ...]
    inputs: tuple[str, ...] = ()
    sources: dict[str, Entry] = field(default_factory=dict)

    @property
    def label(self) -> str:
        """The method and the setting as the table names them, such as "D-SGD (5 ms)"."""
        return f"{self.method} ({self.setting})" if self.setting else self.method

    def matches(self, text: str) -> bool:
        """Return whether the name contains `text`, given as labels or in path form."""
        if slugify(text) == "-":  # only symbols, which the name omits
            return text in f"/{self.method}/{self.setting}/"
        parts = (slugify(part) if part.strip(" ") else "" for part in text.split("/"))
        return "/".join(parts) in f"/{self.name}/"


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
class Tuning:
    """How the candidates of each cell are tried.

    Attributes:
        seeds: Each candidate runs once per seed and fold.
        settings: Overrides for these runs alone, such as a shorter training.
        folds: The number of cross-validation folds; 0 for a single validation set.
        sources: Where the study assigns the keys of `settings`, by dotted key.
        metric: The column by which the candidates are ranked, such as "mean_val_acc".
        objective: Its direction and format.
    """

    seeds: list[int]
    settings: tuple[str, ...] = ()
    folds: int = 0
    stopping: Stopping | None = None
    sources: dict[str, Entry] = field(default_factory=dict)
    metric: str = "mean_val_acc"
    objective: Objective = Objective()

    @property
    def is_by_validation(self) -> bool:
        return self.metric.startswith("mean_val_")


@dataclass(frozen=True)
class Study:
    """The content of a study file.

    Attributes:
        cells: By method, and within a method by setting.
        metric: The column that the table shows first; see `columns`.
        is_metric_given: Whether the file names `metric`. Otherwise, a run may lack it.
        smallest: Whether the smallest value of `metric` is the best; None if that is unknown.
        tolerance: The smallest difference from a published value that the table marks.
        objective: The metric of `target` and of the learning curves: the one that
            `metric` aggregates, or else the scenario's primary metric.
        target: The mean test value of `objective`, unscaled, at which `seconds_to_target` and
            `bytes_to_target` are measured.
        secondary: The table's further columns, which may include `TARGET_FIELDS`.
        titles: The headings that the study gives to columns.
        functions: The columns that Python functions compute.
    """

    name: str
    seeds: list[int]
    cells: list[Cell]
    tuning: Tuning
    metric: str
    is_metric_given: bool
    smallest: bool | None
    tolerance: float
    objective: Objective
    target: float | None
    secondary: tuple[str, ...]
    titles: dict[str, str] = field(default_factory=dict)
    functions: Mapping[str, ColumnFunction] = field(default_factory=dict)

    @property
    def methods(self) -> list[str]:
        return list(dict.fromkeys(cell.method for cell in self.cells))

    @property
    def settings(self) -> list[str]:
        return list(dict.fromkeys(cell.setting for cell in self.cells))


def value_text(value: Any) -> str:
    """Return a scenario's value as one would write it after `--set key=`."""
    return value if isinstance(value, str) else toml_value(value, "")


def short_key(key: str, keys: Iterable[str]) -> str:
    """Return "lr" for "optimizer.lr" and "model" for "model.name", unless `keys` has two such."""

    def last_part(dotted: str) -> str:
        return re.sub(r"\.(name|kind)$", "", dotted).rpartition(".")[2]

    return last_part(key) if list(map(last_part, keys)).count(last_part(key)) == 1 else key


def folder_names(labels: Iterable[str]) -> list[str]:
    """Return a directory name for each of the distinct labels, whatever their order.

    Of labels that would get the same name, all but the shortest get a digest as a suffix.
    """
    stems = {
        label: slugify(label).encode()[:_FOLDER_BYTES_MAX].decode(errors="ignore")
        for label in labels
    }
    owners: dict[str, str] = {}
    for label in sorted(stems, key=lambda label: (len(label), label)):
        owners.setdefault(stems[label], label)
    return [
        stem
        if owners[stem] == label and not _OUTPUT_FILE.fullmatch(stem)
        else f"{stem}_{_digest(label)}"
        for label, stem in stems.items()
    ]


def _digest(label: str) -> str:
    return hashlib.sha256(ascii(label).encode()).hexdigest()[:8]


def slugify(label: str) -> str:
    """Convert a label to a path component of lowercase letters, digits, dots and dashes."""
    label = re.sub(r"(?<=\de)\+(?=\d)", "", label)  # 1e+05 must not become 1e-05
    name = re.sub(r"([^\w.]|_)+", "-", label).strip("-").lower()
    return name if is_plain_name(name) else "-"


def metric_of_field(field: str) -> str | None:
    """Return the metric that a field of summary.json aggregates: "f1" for "mean_test_f1"."""
    return next(
        (field[len(prefix) :] for prefix in FIELD_PREFIXES if field.startswith(prefix)), None
    )
