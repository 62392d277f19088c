"""Refuses a validation or test set that ``random_split`` has drawn from the run's seed.

Each seed would have another test set, which overlaps the training sets of the others. Giving the
call a generator of the runtime instead would change the split of existing weights.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import numpy as np
import torch
from torch.utils.data import ConcatDataset, Dataset, Subset
from torch.utils.data import dataset as torch_datasets

from ..errors import TaskError


class RandomSplits:
    """The shuffles of ``random_split`` that have depended on the run's seed."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._orders: list[np.ndarray] = []

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        """Surrounds the code that builds the task."""

        follows_run = True

        def randperm(size: int, generator: torch.Generator | None) -> torch.Tensor:
            order = torch.randperm(size, generator=generator)
            is_default = generator in (None, torch.default_generator)
            if is_default and follows_run and torch.initial_seed() == self._seed:
                self._orders.append(order.cpu().numpy())
            return order

        def manual_seed(seed: int) -> torch.Generator:
            nonlocal follows_run
            follows_run = False  # even if the task's own seed happens to be the run's
            return originals[1](seed)

        names = vars(torch_datasets)
        originals = names["randperm"], torch.manual_seed
        names["randperm"], torch.manual_seed = randperm, manual_seed
        try:
            yield
        finally:
            names["randperm"], torch.manual_seed = originals

    def check(self, splits: Mapping[str, Any]) -> None:
        """Raises TaskError if a held-out set of `open_splits` is a part of such a shuffle."""
        for name in ("test", "validation") if self._orders else ():
            if name in splits and any(map(self._is_part, _subsets(splits[name].parts, set()))):
                raise TaskError(
                    f"Task.{name} comes from a random_split that follows the run's seed, so other "
                    "seeds train on its samples; pass generator=torch.Generator().manual_seed(0), "
                    "or set data.split_seed = -1 to give each seed its own split"
                )

    def _is_part(self, subset: Subset) -> bool:
        indices = np.asarray(subset.indices)
        return any(
            np.array_equal(order[start : start + len(indices)], indices)
            for order in self._orders
            if len(subset.dataset) == len(order) > len(indices) > 0  # type: ignore[arg-type]
            for start in np.flatnonzero(order == indices[0])
        )


def _subsets(datasets: Iterable[Any], seen: set[int]) -> Iterator[Subset]:
    """Yields the subsets among `datasets`, and within those that wrap others."""
    for dataset in datasets:
        if id(dataset) in seen:
            continue
        seen.add(id(dataset))
        if isinstance(dataset, Subset):
            yield dataset
        members = getattr(dataset, "__dict__", {}).values()
        inner = [member for member in members if isinstance(member, Dataset)]
        yield from _subsets(dataset.datasets if isinstance(dataset, ConcatDataset) else inner, seen)
