"""Runs a task's scheduler ahead of training and tabulates the hyperparameters that it sets.

The table has one row per step of the scheduler. A node's row number is thus all the state of its
scheduler, and the node can jump to any row, as it does when it joins a run or is sampled for a
federated round. `overriding` applies a row to an optimizer.
"""

from __future__ import annotations

import contextlib
import inspect
import warnings
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import torch

from ..errors import TaskError
from .optimizer_state import nested_optimizers, parameter_groups

#: The index of a parameter group, a key such as "lr" or "betas", and its value in JSON types.
Hyperparameter = tuple[int, str, Any]


def tabulate(
    make_scheduler: Callable[[Any, int], Any], optimizer: Any, steps: int, field: str
) -> list[list[Hyperparameter]]:
    """Returns for each step the hyperparameters that differ from those of a new `optimizer`.

    `field` names `make_scheduler` in errors.
    """
    groups = parameter_groups(nested_optimizers(optimizer))
    initial = [
        (index, key, plain_value(value))
        for index, group in enumerate(groups)
        for key, value in group.items()
        if key != "params"
    ]
    result = []
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", r".*`optimizer\.step\(\)`")  # it never steps here
        warnings.filterwarnings("ignore", "The epoch parameter")  # from within SequentialLR
        schedulers = _checked_schedulers(make_scheduler(optimizer, steps), groups, field)
        for step in range(steps):
            for scheduler in schedulers if step > 0 else ():
                scheduler.step()
            current = ((i, key, plain_value(groups[i][key])) for i, key, _ in initial)
            result.append([entry for entry, before in zip(current, initial) if entry != before])
    return result


@contextlib.contextmanager
def overriding(
    groups: list[dict[str, Any]], hyperparameters: list[Hyperparameter], rate_factor: float
) -> Iterator[None]:
    """Sets a row of the table and scales all learning rates, for the duration of one step."""
    changes = {(index, key): value for index, key, value in hyperparameters}
    for index, group in enumerate(groups if rate_factor != 1 else ()):
        if (rate := changes.get((index, "lr"), plain_value(group.get("lr")))) is None:
            raise TaskError(
                "the protocol or [lr_schedule] scales the learning rate, but the task's optimizer "
                "has none; give it an explicit lr"
            )
        changes[index, "lr"] = rate * rate_factor
    before = {(index, key): groups[index].get(key) for index, key in changes}
    for (index, key), value in changes.items():
        groups[index][key] = _like(before[index, key], value)
    try:
        yield
    finally:  # a client with differential privacy continues after a step that has raised
        # Undo the overrides, so that they do not become part of the node's state. Values that the
        # optimizer itself has changed are kept.
        for (index, key), value in changes.items():
            group = groups[index]
            if plain_value(group[key]) == value:
                group[key] = before[index, key]
            elif key == "lr" and rate_factor != 0:  # the optimizer adapts its own rate
                group[key] = group[key] / rate_factor


def plain_value(value: Any) -> Any:
    """Converts tensors, NumPy values and tuples to Python's numbers and lists."""
    if isinstance(value, (list, tuple)):
        return [plain_value(item) for item in value]
    return value.tolist() if hasattr(value, "tolist") else value


def required_arguments(method: Callable[..., Any]) -> list[str]:
    return [
        parameter.name
        for parameter in inspect.signature(method).parameters.values()
        if parameter.default is parameter.empty
        and parameter.kind not in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
        and parameter.name != "self"  # a scheduler rebinds its optimizer's step as a plain function
    ]


def _like(original: Any, value: Any) -> Any:
    """The inverse of `plain_value`."""
    if isinstance(original, (list, tuple)):
        return type(original)(map(_like, original, value))
    return original.new_tensor(value) if torch.is_tensor(original) else value


def _checked_schedulers(value: Any, groups: list[dict[str, Any]], field: str) -> list[Any]:
    if isinstance(value, Mapping):
        value = list(value.values())
    schedulers = list(value) if isinstance(value, (list, tuple)) else [value]
    for scheduler in schedulers:
        name = type(scheduler).__name__
        if isinstance(scheduler, torch.optim.Optimizer) or not callable(
            getattr(scheduler, "step", None)
        ):
            raise TaskError(f"Task.{field} returned {name}, expected a learning rate scheduler")
        if arguments := required_arguments(scheduler.step):
            raise TaskError(
                f"Task.{field}: {name}.step needs the argument '{arguments[0]}', but nodes follow "
                "a schedule that depends on the step alone; use one such as CosineAnnealingLR or "
                "LambdaLR"
            )
        scheduled_groups = parameter_groups(
            nested_optimizers(getattr(scheduler, "optimizer", None))
        )
        if not {*map(id, scheduled_groups)} <= {*map(id, groups)}:
            raise TaskError(f"Task.{field} must create the {name} for the optimizer that it gets")
    return schedulers
