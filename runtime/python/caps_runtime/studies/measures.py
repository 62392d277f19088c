"""The words, units and decimal places with which a study's table shows its columns."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

import numpy as np

from ..report.formats import Metric
from .columns import LOGGED
from .definition import GOODPUT_FIELDS, TARGET_FIELDS, Study
from .digits import rounded

#: The titles of a model's metrics, by the prefix of their fields.
_MODEL_TITLES = {
    "mean_model_test_": "global model's test {}",
    "mean_test_": "test {}",
    "mean_val_": "validation {}",
    "mean_train_": "training {}",
    "worst_test_": "worst node's test {}",
}
#: The titles of other fields, where their own words do not suffice.
_TITLES = {
    "bytes_sent": "traffic",
    "bytes_between_sites": "traffic between sites",
    "virtual_seconds": "simulated time",
    "wall_seconds": "wall time",
    "attendance.goodput": "goodput",
    "epsilon": "privacy loss epsilon",
}
#: A statistic of the clients' scores, such as "clients.test_acc.worst_tenth".
_CLIENT_SCORE = re.compile(r"clients\.test_(?P<name>.+)\.(?P<of>[^.]+)")
_BYTE_UNITS = ("B", "kB", "MB", "GB", "TB")
_DIGITS_MAX = 6


@dataclass(frozen=True)
class Measure:
    """A column of a study, or a cost of its target, as the table shows it.

    Attributes:
        unit: Such as "%" or "MB"; may be empty.
        scale: The factor from the field's value to `unit`.
        digits: The decimal places of an entry without a spread.
        smallest: Whether the smallest value is the best; None if no value is marked as the best.
    """

    field: str
    title: str
    unit: str = ""
    scale: float = 1.0
    digits: int = 2
    smallest: bool | None = None

    @property
    def header(self) -> str:
        return f"{self.title} ({self.unit})" if self.unit else self.title

    def text(self, values: Sequence[float]) -> str:
        """Return "81.20" for one value of the field, and "81.2 ± 1.4" for several."""
        if not values:
            return ""
        with np.errstate(all="ignore"):
            mean = self.scale * np.mean(values)
            size = np.max(np.abs(values)) or 1  # the squares might overflow
            spread = np.std(np.divide(values, size), ddof=1) if len(values) > 1 else None
        deviation = None if spread is None else self.scale * size * spread
        return rounded(mean, deviation, self.digits)


def measure_of(study: Study, field: str, values: Sequence[float] = ()) -> Measure:
    """Describe `field`, with a unit and decimal places that suit its `values` in all runs."""
    measure = _usual_measure(study, field, values)
    if field == study.metric:
        measure = replace(measure, smallest=study.smallest)
    return replace(measure, title=study.titles.get(field, measure.title))


def _score_measure(field: str) -> Measure | None:
    """Describe a field that aggregates a metric of the model; None for any other."""
    scores = [
        (field.removeprefix(prefix), title)
        for prefix, title in _MODEL_TITLES.items()
        if field.startswith(prefix)
    ]
    if found := _CLIENT_SCORE.fullmatch(field):
        scores.append((found["name"], f"clients' test {{}}, {found['of'].replace('_', ' ')}"))
    if not scores:
        return None
    metric, title = Metric(scores[0][0]), scores[0][1]
    words = title.replace("{}", metric.label.replace("_", " "), 1)
    scale = 100 if metric.is_percentage else 1
    return Measure(field, words, metric.unit.strip(), scale, metric.digits)


def _usual_measure(study: Study, field: str, values: Sequence[float]) -> Measure:
    """Derive the title and the unit from the field's name. A function's name says nothing."""
    is_function = field in study.functions
    if not is_function and (score := _score_measure(field)):
        return score
    words = re.sub(r"[._]", " ", field.removeprefix(f"{LOGGED}."))
    measure = Measure(field, _TITLES.get(field, words))
    if field in TARGET_FIELDS:
        cost = "time" if field.startswith("seconds") else "traffic"
        measure = Measure(field, f"{cost} to {_target(study)}", smallest=True)
    sizes = [abs(value) for value in values if value and math.isfinite(value)]
    parts = [] if is_function else words.split()
    if field in GOODPUT_FIELDS and not is_function:
        measure = replace(measure, unit="%", scale=100, smallest=False)
    elif "seconds" in parts:
        measure = replace(measure, title=measure.title.replace("seconds", "time"), unit="s")
    elif "bytes" in parts:
        power = int(np.clip(math.log10(np.median(sizes or [1e6])) // 3, 0, len(_BYTE_UNITS) - 1))
        measure = replace(measure, unit=_BYTE_UNITS[power], scale=1000.0**-power)
    elif "utilization" in parts:
        measure = replace(measure, unit="%", scale=100)
    if not sizes:
        return measure
    if not measure.unit and all(float(size).is_integer() for size in sizes):  # a count
        return replace(measure, digits=0)
    # Show three significant digits of the largest value, and at least two of the smallest.
    most, least = (math.floor(math.log10(measure.scale * of(sizes))) for of in (max, min))
    return replace(measure, digits=min(max(2 - most, 1 - least, 0), _DIGITS_MAX))


def _target(study: Study) -> str:
    """Return the study's target in words: "70 %" or "loss 2.5"."""
    assert study.target is not None
    metric = Metric(study.objective.name)
    if metric.is_percentage:
        return f"{100 * study.target:g} %"
    return f"{metric.label.replace('_', ' ')} {study.target:g}"
