"""Gives names to the functions that a study's dict has as columns, so that it can be parsed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._errors import InputError
from .columns import ColumnFunction
from .definition import TARGET_FIELDS, metric_of_field

#: `StudyResults.runs` has these columns besides those of the table.
_RESERVED = ("method", "setting", "seed", "status", "folder", *TARGET_FIELDS)


def named_functions(
    definition: Mapping[str, Any],
) -> tuple[dict[str, Any], dict[str, ColumnFunction]]:
    """Return the study with names in place of the functions, and the functions by these names.

    A function is named by its heading in `secondary`, or else by its `__name__`.

    Raises:
        InputError: A name is missing or ambiguous.
    """
    columns: dict[str, Any] = {}

    def name_of(column: Any, fallback: str, heading: str = "") -> Any:
        name = column
        if callable(column):
            known = next((key for key, own in columns.items() if own is column), "")
            own_name = getattr(column, "__name__", "<").partition("<")[0]  # not "<lambda>"
            name = str(heading) or known or own_name or fallback
            if not name:
                raise InputError(
                    "study['secondary']: a function has no name; give each column a heading, as "
                    'in {"fairness": function}'
                )
            if name in _RESERVED or metric_of_field(name):
                raise InputError(f"study: the column '{name}' exists already; rename the function")
        if isinstance(name, str) and columns.setdefault(name, column) != column:
            raise InputError(f"study: two columns are called '{name}'; rename one of them")
        return name

    keys = dict(definition)
    listed = keys.get("secondary")
    if isinstance(listed, Mapping):
        keys["secondary"] = {title: name_of(own, "", title) for title, own in listed.items()}
    elif isinstance(listed, Sequence) and not isinstance(listed, str):
        keys["secondary"] = [name_of(column, "") for column in listed]
    for key, fallback in {"metric": "metric", "tuning.metric": "tuning metric"}.items():
        if key in keys:
            keys[key] = name_of(keys[key], fallback)
    if isinstance(tuning := keys.get("tuning"), Mapping) and "metric" in tuning:
        keys["tuning"] = {**tuning, "metric": name_of(tuning["metric"], "tuning metric")}
    return keys, {name: column for name, column in columns.items() if callable(column)}
