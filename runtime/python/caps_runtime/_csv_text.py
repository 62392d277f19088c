"""Keeps spreadsheets from evaluating the texts in the CSV files that the package writes.

This is the Python side of messages/base/csv_text.hpp.
"""

from __future__ import annotations

import re
from typing import Any

#: Matches the start of a formula, which a negative number is not. A text that has apostrophes
#: before such a start gets one more, so that `without_formula_guard` can restore every text.
_FORMULA = re.compile(r"'*(?!-(([0-9]+\.?[0-9]*|\.[0-9]+)(e[-+]?[0-9]+)?|inf)\Z)[-=+@\t\r]", re.I)


def with_formula_guard(cell: Any) -> Any:
    """Put an apostrophe before a text such as "=2+5". Return other cells as they are."""
    return f"'{cell}" if isinstance(cell, str) and _FORMULA.match(cell) else cell


def without_formula_guard(text: str) -> str:
    return text.removeprefix("'") if _FORMULA.match(text) else text
