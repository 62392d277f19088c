"""Reads the numbers that a study's columns name from a run's directory.

A column is a number of summary.json, a metric that the protocol logs, or a function of the run.
"""

from __future__ import annotations

import functools
import math
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, SupportsFloat

from .. import _files
from .._csv_text import without_formula_guard
from .._errors import DataError
from ..runs import Run

if TYPE_CHECKING:
    import pandas as pd

#: Computes a column from a completed run; None if the run has no value.
ColumnFunction = Callable[[Run], SupportsFloat | None]

#: Also precedes the name of a logged metric that could be mistaken for a field of summary.json.
LOGGED = "protocol_metrics"
#: These histograms may have only the bin 0; see `is_histogram_bin` in metric_columns.cpp.
_HISTOGRAMS = ("staleness", "steps_ahead")


def reads_test_data(name: str) -> bool:
    """Return whether a field or column is a test score, as "clients.test_acc.mean" is."""
    return re.search(r"(^|[._])test([._]|$)", name) is not None


def as_number(value: Any) -> float | None:
    """Return a JSON value if it is a finite number."""
    is_number = isinstance(value, (int, float)) and not isinstance(value, bool)
    return float(value) if is_number and abs(value) <= sys.float_info.max else None


class RunColumns:
    """The columns of one completed run.

    Attributes:
        hides_test_data: Whether functions get the run without its test scores, as for tuning.
    """

    def __init__(
        self,
        folder: Path,
        summary: dict[str, Any],
        functions: Mapping[str, ColumnFunction],
        *,
        hides_test_data: bool = False,
    ) -> None:
        self._folder = folder
        self._summary = summary
        self._functions = functions
        self.hides_test_data = hides_test_data

    def value(self, name: str) -> float | None:
        """Return a column's value; None if the run has none. Propagates a function's exception."""
        if name in self._functions:
            return self._call(name)
        if found := list(_at_path(self._summary, name)):
            return as_number(found[0])
        return self._logged_value(name.removeprefix(f"{LOGGED}."))

    def has(self, name: str) -> bool:
        """Return whether the run knows the column, even if its value is null."""
        return (
            name in self._functions
            or name.removeprefix(f"{LOGGED}.") in self._logged_names
            or any(
                own is None or as_number(own) is not None for own in _at_path(self._summary, name)
            )
        )

    def names(self) -> list[str]:
        """Return the columns that the run has, except those of single nodes."""
        fields = {key: value for key, value in self._summary.items() if key != LOGGED}
        return [*_paths(fields), *self._logged_names]

    @functools.cached_property
    def _logged_names(self) -> dict[str, None]:
        nodes = self._summary.get(LOGGED)
        nodes = nodes.values() if isinstance(nodes, dict) else ()
        return {name: None for own in nodes if isinstance(own, dict) for name in own}

    def _logged_value(self, name: str) -> float | None:
        """Return the mean of the last values of all nodes and subjects, or that of a histogram."""
        if name not in self._logged_names:
            return None
        import pandas as pd

        # Unlike the summary, this file tells the bins of a histogram from the ids of nodes.
        file = self._folder / "protocol.csv"
        try:
            with _files.open_regular(file) as stream:
                rows = pd.read_csv(stream, converters={"name": without_formula_guard, "of": str})
            rows = rows[rows["name"] == name].drop_duplicates(["node", "of", "at"], keep="last")
            bins, values = rows["at"].astype(float), rows["value"].astype(float)
        except (KeyError, ValueError) as error:
            raise DataError(f"{file}: corrupt file: {error}") from None
        if bins.any() or (name in _HISTOGRAMS and rows["of"].any()):
            return as_number((bins * values).sum() / values.sum()) if values.any() else None
        return as_number(values.mean(skipna=False))

    def _call(self, name: str) -> float | None:
        run = _TuningRun(self._folder) if self.hides_test_data else Run(self._folder)
        try:
            value = self._functions[name](run)
        except Exception as error:
            hidden = "; tuning hides the run's test scores" if self.hides_test_data else ""
            error.add_note(f"in the study's column '{name}', for {run}{hidden}")
            raise
        if value is None:
            return None
        try:
            number = math.fsum([value])  # unlike `float`, this accepts no text
        except (TypeError, ValueError):
            raise TypeError(
                f"the study's column '{name}' must return one number or None, "
                f"not {type(value).__name__}"
            ) from None
        return as_number(number)


class _TuningRun(Run):
    """A run whose `summary` and `metrics` have no test scores."""

    @functools.cached_property
    def summary(self) -> dict[str, Any]:
        return _without_test_data(Run(self.folder).summary)

    @functools.cached_property
    def metrics(self) -> pd.DataFrame:
        metrics = Run(self.folder).metrics
        return metrics.drop(columns=list(filter(reads_test_data, metrics.columns)))


def _without_test_data(value: Any) -> Any:
    if isinstance(value, dict):
        return {
            key: _without_test_data(own) for key, own in value.items() if not reads_test_data(key)
        }
    return list(map(_without_test_data, value)) if isinstance(value, list) else value


def _at_path(value: Any, path: str) -> Iterator[Any]:
    """Yield what a dotted path leads to. Keys may have dots too, as the names of layers do."""
    if isinstance(value, list):
        value = {str(index): item for index, item in enumerate(value)}
    if not isinstance(value, dict):
        return
    if path in value:
        yield value[path]
    for dot in re.finditer(r"\.", path):
        if (key := path[: dot.start()]) in value:
            yield from _at_path(value[key], path[dot.end() :])


def _paths(fields: dict[str, Any]) -> Iterator[str]:
    for key, value in fields.items():
        if isinstance(value, dict):
            yield from (f"{key}.{path}" for path in _paths(value))
        elif as_number(value) is not None:
            yield key
