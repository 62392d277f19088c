"""Generates the rows of a study's table from its keys `grid` and `random`.

Each row is one configuration of a hyperparameter search: a label, and `key=value` overrides.
"""

from __future__ import annotations

import itertools
import math
from contextlib import suppress
from typing import TYPE_CHECKING

from .._scenario import toml_value
from .definition import Line
from .source import Entry, Keys
from .text import shortest

if TYPE_CHECKING:
    from optuna.distributions import BaseDistribution

_ROWS_MAX = 100_000
#: Fixed, so that a resumed or extended random search draws the same rows again.
_SEED = 1


def read_rows(table: Keys) -> list[Line]:
    """Return the rows of a table's `grid`, then those of `random` that the grid does not have."""
    grid, space, count = table.find("grid"), table.find("random"), table.find("trials")
    rows = _grid_rows(grid) if grid else []
    if given := space or count:
        if not (space and count and 1 <= count.scalar(int) <= _ROWS_MAX):
            given.fail(
                f"trials (1 to {_ROWS_MAX} rows) and random (the search space) "
                "must be given together"
            )
        # A discrete search space can yield the same configuration twice.
        drawn = dict.fromkeys(_random_rows(space, count.value))
        known = set(rows)
        rows += [row for row in drawn if row not in known]
    return rows


def searched_keys(table: Keys) -> tuple[str, ...]:
    """Return the scenario keys in a table's `grid` and `random`."""
    spaces = filter(None, [table.find("grid"), table.find("random")])
    return tuple(sorted({key for space in spaces for key in Keys(space).entries()}))


def _grid_rows(grid: Entry) -> list[Line]:
    axes = {key: _choices(entry) for key, entry in Keys(grid).entries().items()}
    if math.prod(map(len, axes.values())) > _ROWS_MAX:
        grid.expected(f"at most {_ROWS_MAX} combinations")
    return [_row(dict(zip(axes, values))) for values in itertools.product(*axes.values())]


def _random_rows(space: Entry, count: int) -> list[Line]:
    """Draw rows. More trials add rows and keep the earlier ones, so a search can be extended."""
    from optuna.samplers import RandomSampler

    from ._optuna import create_study

    distributions = {key: _distribution(entry) for key, entry in Keys(space).entries().items()}
    search = create_study(sampler=RandomSampler(seed=_SEED))
    trials = (search.ask(distributions).params for _ in range(count))
    return [
        _row({key: _drawn_text(value, distributions[key]) for key, value in trial.items()})
        for trial in trials
    ]


def _drawn_text(value: float | str, distribution: BaseDistribution) -> str:
    """Round a real number to three digits, or more if that would leave its range."""
    from optuna.distributions import FloatDistribution

    if not isinstance(distribution, FloatDistribution):
        return str(value)
    texts = (f"{value:.{digits}g}" for digits in range(3, 17))
    inside = (text for text in texts if distribution.low <= float(text) <= distribution.high)
    return next(inside, repr(value))


def _distribution(entry: Entry) -> BaseDistribution:
    from optuna.distributions import CategoricalDistribution, FloatDistribution, IntDistribution

    if not isinstance(entry.value, dict):
        return CategoricalDistribution(_choices(entry))
    if not entry.value.keys() <= {"from", "to", "log"}:
        entry.expected("only the keys from, to and log")
    keys = Keys(entry)
    low, high, log = keys.get("from", math.nan), keys.get("to", math.nan), keys.get("log", False)
    if not 0 < high - low < math.inf or (log and low <= 0):
        entry.expected("{from = a, to = b} with a < b, and 0 < a with log = true")
    if isinstance(entry.value["from"], int) and isinstance(entry.value["to"], int):
        return IntDistribution(entry.value["from"], entry.value["to"], log=log)
    return FloatDistribution(low, high, log=log)


def _choices(entry: Entry) -> list[str]:
    items = entry.items("an array of values")
    if not items:
        entry.expected("an array of values")
    return [_value_text(item) for item in items]


def _value_text(entry: Entry) -> str:
    if isinstance(entry.value, float):
        return shortest(entry.value)
    if isinstance(entry.value, int):
        return str(entry.value).lower()  # also True and False
    if isinstance(entry.value, list):
        with suppress(TypeError):  # it holds a date
            return toml_value(entry.value, "")
    if not isinstance(entry.value, str):
        entry.expected("a number, a string, a boolean or an array")
    return entry.scalar(str)


def _row(values: dict[str, str]) -> Line:
    """Return a row such as "lr 0.1, momentum 0.9"."""
    name = ", ".join(f"{key.rpartition('.')[2]} {value}" for key, value in values.items())
    return Line(name, tuple(f"{key}={value}" for key, value in values.items()))
