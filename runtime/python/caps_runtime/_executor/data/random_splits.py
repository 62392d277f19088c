"""Refuses a validation or test set that the task has drawn with the run's seed.

Each seed would have another test set, which overlaps the training sets of the others. Giving the
task another seed instead would change the split of existing weights.

The check builds the task with two seeds, in processes that cannot write files. It refuses only if
both builds have the same samples, but hold out different ones. Synthetic data thus passes. If
those builds fail, it still recognizes a subset that is a part of one of torch's shuffles.
"""

from __future__ import annotations

import functools
import random
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import torch
from torch.overrides import TorchFunctionMode

from ...task import Task
from ..errors import TaskError
from ..transport.task_wire import Settings
from ..user_code.reproducibility import digest, seed_generators
from ..user_code.side_process import SideProcess
from .datasets import datasets_of
from .set_fingerprints import Fingerprint, subsets_in

#: The initialization of a layer uses none of these.
_SELECTING = torch.randperm, torch.multinomial, torch.rand, torch.randint, torch.bernoulli


class _TorchDraws(TorchFunctionMode):
    """Notices a draw from the global generator that may select samples."""

    def __init__(self) -> None:
        super().__init__()
        self.has_drawn = False
        self._seed = torch.initial_seed()
        self._shuffles: list[np.ndarray] = []

    def __torch_function__(
        self, function: Callable[..., Any], types: Any, args: Sequence[Any] = (), kwargs: Any = None
    ) -> Any:
        kwargs = kwargs or {}
        result = function(*args, **kwargs)
        if function in _SELECTING and kwargs.get("generator") in (None, torch.default_generator):
            self.has_drawn = True
            if function is torch.randperm and torch.initial_seed() == self._seed:
                self._shuffles.append(np.array(result.tolist()))
        return result

    def shuffled_set(self, task: Task) -> str | None:
        """Names a held-out set with a subset that is a part of a shuffle, as from random_split."""
        for name, dataset in ("test", task.test), ("validation", task.validation):
            if any(
                np.array_equal(order[start : start + len(indices)], indices)
                for source, indices in subsets_in([dataset])
                for order in self._shuffles
                if len(source) == len(order) > len(indices) > 0
                for start in np.flatnonzero(order == indices[0])
            ):
                return name
        return None


def build_with_fixed_splits(build: Callable[[], Task], settings: Settings) -> tuple[Task, bool]:
    """Returns what `build` does after seeding, and whether a split may still follow that seed.

    Raises TaskError if one does.
    """

    def rebuild(seed: int) -> Fingerprint:
        seed_generators(seed)
        return Fingerprint(datasets_of(build(), settings))

    # These start before the build, which may import a module that splits.
    with (
        SideProcess(functools.partial(rebuild, settings.seed ^ 1)) as reseeded,
        SideProcess(functools.partial(rebuild, settings.seed)) as repeated,
    ):
        seed_generators(settings.seed)
        before = digest(random.getstate(), np.random.get_state())
        with (draws := _TorchDraws()):
            task = build()
        if not draws.has_drawn and digest(random.getstate(), np.random.get_state()) == before:
            return task, False
        other = reseeded.result()
        own = other and repeated.result()
    if name := own.redrawn_set(other) if own and other else draws.shuffled_set(task):
        raise TaskError(
            f"Task.{name} comes from a random split that follows the run's seed, so other seeds "
            "train on its samples; give the split a seed of its own, such as "
            "generator=torch.Generator().manual_seed(0) or random_state=0, or set "
            "data.split_seed = -1 to give each seed its own split"
        )
    return task, not (own and other and own.is_comparable(other))
