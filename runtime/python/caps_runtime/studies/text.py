"""Formats the numbers in a study's tables and files, as the runtime does."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from .definition import Metric


def shortest(number: float) -> str:
    """Return the shortest text that reads back exactly: "0.001", but "1e-04"."""
    positional = np.format_float_positional(number, trim="-")
    mantissa, marker, exponent = np.format_float_scientific(number, exp_digits=2).partition("e")
    return min(positional, mantissa.rstrip(".") + marker + exponent, key=len)


def mean_and_deviation(values: Sequence[float], metric: Metric) -> str:
    """Return "81.20" for one unscaled value, "81.20 ± 0.31" for several, and "-" for none.

    The values are multiplied by `metric.scale` first, such as 100 for percent.
    """
    if not values:
        return "-"
    with np.errstate(all="ignore"):
        numbers = [np.mean(values), np.std(values, ddof=1)] if len(values) > 1 else values
        scaled = [metric.scale * number for number in numbers]
    # The perplexity of a poor trial can have hundreds of digits.
    return " ± ".join(
        f"{number:.{metric.digits}f}" if abs(number) < 1e15 else f"{number:.2e}"
        for number in scaled
    )
