"""Finds training samples that would enter a privacy mechanism more than once.

Differential privacy bounds the influence of each sample. The reported epsilon would be too small
for a sample that two nodes have, or that DP-SGD finds twice in one dataset.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from torch.utils.data import ConcatDataset, Subset, TensorDataset

from ..errors import TaskError
from ..transport.tensors import as_array, is_storable
from ..user_code.reproducibility import digest
from .streams import is_stream

#: Datasets of one size count as copies if this many distinct samples of them are equal.
_PROBE_SAMPLES = 8
#: Every executor reads up to this many samples of a dataset to find where they are stored.
_MAX_LOCATED_SAMPLES = 16384

_NO_KEYS = np.empty(0, np.uint64)

_IN_TEST_SET = (
    "privacy: Task.test has samples of Task.train, but test metrics have no noise, so epsilon "
    "does not hold for these samples; use a separate test set. The same holds for Task.validation"
)
_OVERLAPPING_WINDOWS = (
    "privacy: the samples of Task.train are overlapping windows, so epsilon holds for one window, "
    "but not for the values in it; use a stride of the window's length"
)


class OverlapCheck:
    """Compares the nodes' datasets with each other and with the test set, as they are built.

    Two different samples may have equal values, so the check compares where samples come from. A
    sample has up to three kinds of keys: its index in a dataset object, its index in any dataset of
    the same content, and its address in memory. Samples that share a key are the same.
    """

    def __init__(
        self, per_sample: bool, seed: Callable[[int], None], test: Sequence[Any] = ()
    ) -> None:
        """`per_sample` is for DP-SGD, in which one node must not repeat a sample either.

        `seed` seeds all random generators, and `test` holds the test sets.
        """
        self._per_sample, self._seed = per_sample, seed
        #: The sorted keys of all training samples so far, and the node of each.
        self._known = self._owners = _NO_KEYS
        #: Keyed by the `id()` of a dataset. Holding the dataset keeps its id and addresses from
        #: being reused.
        self._origins: dict[int, tuple[Any, list[int]]] = {}
        self._test = np.concatenate([_NO_KEYS, *map(self._keys, test)])

    def add(self, datasets: Mapping[int, Any], shard_warnings: Sequence[str] = ()) -> list[str]:
        """Checks more nodes' datasets against the earlier ones, and returns warnings.

        Raises TaskError for a repeated sample. It also does for any of `shard_warnings`, the
        findings of `shard_checks`, because differential privacy tolerates no possible overlap.
        """
        if self._per_sample and any(map(is_stream, datasets.values())):
            raise TaskError(
                "Task.train is a stream, but DP-SGD draws its batches by Poisson sampling; use a "
                "map-style dataset"
            )
        added = {node: self._keys(dataset) for node, dataset in datasets.items()}
        keys = np.concatenate([self._known, *added.values()])
        owners = np.concatenate(
            [self._owners, *(np.full_like(node_keys, i) for i, node_keys in added.items())]
        )
        warnings = [_IN_TEST_SET] if np.isin(keys[len(self._known) :], self._test).any() else []
        # Sorting puts equal keys next to each other.
        order = np.argsort(keys, kind="stable")
        keys, owners = keys[order], owners[order]
        is_repeated = keys[:-1] == keys[1:]
        if (shared := np.flatnonzero(is_repeated & (owners[:-1] != owners[1:]))).size:
            first, second = min(zip(owners[shared], owners[shared + 1]))
            raise TaskError(
                f"Task.train gives the same samples to nodes {first} and {second}, so they would "
                "spend the privacy budgets of both; give each node its own samples"
            )
        if self._per_sample and is_repeated.any():
            raise TaskError(
                "Task.train contains a sample more than once, so clipping would not bound its "
                "influence; do not oversample"
            )
        for text in shard_warnings[:1]:
            raise TaskError(f"a sample could spend the privacy budgets of several nodes: {text}")
        self._known, self._owners = keys, owners
        leaves = (leaf for dataset in datasets.values() for leaf, _ in _leaves(dataset))
        if self._per_sample and any(map(_has_windows, leaves)):
            warnings.append(_OVERLAPPING_WINDOWS)
        return warnings

    def _keys(self, dataset: Any) -> np.ndarray:
        """Returns the keys of all samples of a dataset; the class describes the kinds of keys."""
        keys, origins = [_NO_KEYS], set()
        for leaf, indices in _leaves(dataset):
            origins.update(leaf_origins := self._origins_of(leaf))
            keys += [np.uint64(origin) + indices.astype(np.uint64) for origin in leaf_origins]
            if not is_stream(leaf):
                self._seed(0)
                keys.append(np.array(_addresses(leaf, indices), np.uint64))
        # A subset or concatenation may also be a copy of a dataset that has another form.
        for origin in set(self._origins_of(dataset)[1:]) - origins:
            keys.append(np.uint64(origin) + np.arange(len(dataset), dtype=np.uint64))
        return np.concatenate(keys)

    def _origins_of(self, dataset: Any) -> list[int]:
        """Returns the keys of sample 0; those of sample i are these plus i.

        The first key comes from the identity of the dataset object. A second one comes from its
        content, if that is distinctive enough to recognize a copy.
        """
        if id(dataset) not in self._origins:
            origins = [digest(id(dataset))]
            self._seed(0)
            with contextlib.suppress(Exception):  # reported by the step that needs the sample
                size = 0 if is_stream(dataset) else len(dataset)
                count = min(size, _PROBE_SAMPLES)
                probes = [digest(dataset[i * size // count]) for i in range(count)]
                if len(set(probes)) == _PROBE_SAMPLES:  # few values may be equal by chance
                    origins.append(digest(size, probes))
            self._origins[id(dataset)] = dataset, origins
        return self._origins[id(dataset)][1]


def _leaves(dataset: Any, indices: np.ndarray | None = None) -> Iterator[tuple[Any, np.ndarray]]:
    """Yields the datasets within subsets and concatenations, with the indices that are used."""
    size = 1 if is_stream(dataset) else len(dataset)
    indices = np.arange(size) if indices is None else np.where(indices < 0, indices + size, indices)
    if not _is_view(dataset):
        yield dataset, indices
    elif isinstance(dataset, Subset):
        yield from _leaves(dataset.dataset, np.asarray(dataset.indices, np.int64)[indices])
    else:
        ends = dataset.cumulative_sizes
        for part, start, end in zip(dataset.datasets, [0, *ends], ends):
            yield from _leaves(part, indices[(start <= indices) & (indices < end)] - start)


def _is_view(dataset: Any) -> bool:
    """Whether this is a Subset or ConcatDataset, or a subclass that inherits its ``__len__``."""
    return getattr(type(dataset), "__len__", None) in (Subset.__len__, ConcatDataset.__len__)


def _addresses(dataset: Any, indices: np.ndarray) -> Sequence[int]:
    """Returns keys that identify samples by their address in memory.

    Only samples that are views of stored arrays have a stable address, and thus such a key.
    """
    if type(dataset) is TensorDataset:
        rows = dataset.tensors[0]
        if not (is_storable(rows) and rows.numel() and rows.stride(0)):
            return []
        return rows.data_ptr() + indices * rows.stride(0) * rows.element_size()
    result = []
    with contextlib.suppress(Exception):  # reported by the step that needs the sample
        for index in indices[:_MAX_LOCATED_SAMPLES].tolist():
            sample, again = dataset[index], dataset[index]
            places = [_first_array(reading).ctypes.data for reading in (sample, again)]
            if places[0] != places[1]:  # each read creates a new array
                break
            result.append(digest(places[0], sample))
    return result


def _has_windows(dataset: Any) -> bool:
    """Whether the first two samples share more than the one token at a window's boundary."""
    with contextlib.suppress(Exception):  # it has no two samples with arrays
        first, second = _first_array(dataset[0]), _first_array(dataset[1])
        return first.ctypes.data != second.ctypes.data and np.shares_memory(first[:-1], second)
    return False


def _first_array(sample: Any) -> np.ndarray:
    """Returns a view of a sample's first field. Raises an exception if that is not an array."""
    while isinstance(sample, (tuple, list, Mapping)):
        sample = next(iter(sample.values() if isinstance(sample, Mapping) else sample))
    array = sample if isinstance(sample, np.ndarray) else as_array(sample)
    if array.size == 0:
        raise ValueError("an empty array has no address")
    return array
