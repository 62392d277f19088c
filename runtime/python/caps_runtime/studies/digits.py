"""Rounds the entries of a study's table to the digits that their spread over the seeds supports."""

from __future__ import annotations

import math

#: Numbers outside of this range of magnitudes get an exponent.
_FIXED_MIN, _FIXED_MAX = 1e-3, 1e9
#: A tiny spread does not lengthen a mean beyond this many significant digits.
_SIGNIFICANT_MAX = 5


def rounded(mean: float, deviation: float | None, usual_places: int) -> str:
    """Return "81.2 ± 1.4": both numbers end at the second significant digit of the deviation.

    Args:
        deviation: None for a single value.
        usual_places: The decimal places of the column, for an entry without a spread.
    """
    numbers = [mean] if deviation is None else [mean, deviation]
    if not all(map(math.isfinite, numbers)):
        return " ± ".join(f"{number:.2e}" for number in numbers)
    size = max(map(abs, numbers))
    is_fixed = size == 0 or _FIXED_MIN <= size < _FIXED_MAX
    # `last` is the power of ten of the last digit. A mean of equal values can differ from them by
    # rounding, which is no spread.
    if deviation and deviation > 1e-12 * size:
        last = max(_exponent(deviation, 2) - 1, _exponent(size, 5) - _SIGNIFICANT_MAX + 1)
    elif is_fixed:  # keep two significant digits, unless the number is whole
        is_whole = float(size).is_integer()
        last = -usual_places if is_whole else min(-usual_places, _exponent(size, 2) - 1)
    else:
        last = _exponent(size, 3) - 2
    if is_fixed:
        return " ± ".join(f"{number:.{max(0, -last)}f}" for number in numbers)
    power = _exponent(size, max(1, _exponent(size, 17) - last + 1))
    return " ± ".join(
        f"{number / 10.0 ** max(power, -307):.{max(0, power - last)}f}e{max(power, -307):+03d}"
        for number in numbers
    )


def _exponent(number: float, digits: int) -> int:
    """Return the power of ten of the first digit, after rounding to that many significant ones."""
    return int(f"{number:.{digits - 1}e}".partition("e")[2])
