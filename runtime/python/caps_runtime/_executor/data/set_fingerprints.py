"""Tells whether two builds of a task have split the same samples differently."""

from __future__ import annotations

import collections
import contextlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import Any, NamedTuple

import numpy as np
import torch
from torch.utils.data import ConcatDataset, Dataset, Subset, TensorDataset

from ..user_code.reproducibility import digest, seed_generators

#: Limits all samples, those that are read one by one, and the values that stand for each field.
_MAX_SAMPLES, _MAX_READS, _MAX_VALUES = 1_000_000, 20_000, 32
#: In standard deviations. It covers the rounding of a scaler.
_TOLERANCE = 1e-3
_PROBES = 32

#: The datasets of each set, such as "test": one for all nodes, or one per node.
Sets = Mapping[str, Sequence[Any]]


class _Source(NamedTuple):
    """Identifies a dataset."""

    size: int
    #: A digest of some samples.
    content: int


class Fingerprint:
    """Describes the sets of a task by the indices of their subsets, and by their values."""

    def __init__(self, sets: Sets) -> None:
        self._held_out = {name: _indices_by_source(sets[name]) for name in sets if name != "train"}
        #: The training indices by the size of their source, which may have other transforms.
        self._trained: dict[int, set[int]] = collections.defaultdict(set)
        for dataset, indices in subsets_in(sets.get("train", ())):
            self._trained[len(dataset)].update(indices.tolist())
        self._probes = [
            _source_of(part) for name in self._held_out for part in islice(sets[name], _PROBES)
        ]
        self._values: dict[str, np.ndarray] = {}
        with contextlib.suppress(ValueError):  # too many samples, or some with other fields
            self._values = _standardized(sets)

    def is_comparable(self, other: Fingerprint) -> bool:
        """Whether `redrawn_set` is sure to find a set that has changed."""
        return bool(self._values and other._values) or self._probes == other._probes

    def redrawn_set(self, other: Fingerprint) -> str | None:
        """Names a held-out set for which `other` has selected different ones of the samples."""
        for name, subsets in self._held_out.items():
            for source, indices in subsets.items():
                if (
                    source in other._held_out.get(name, {})
                    and indices & other._trained[source.size]
                    and not indices & self._trained[source.size]
                ):
                    return name
        if not (self._values and self._values.keys() == other._values.keys()):
            return None
        for view in range(2):
            own, theirs = ({k: v[:, view] for k, v in x._values.items()} for x in (self, other))
            if _are_same(*(np.concatenate(list(x.values())) for x in (own, theirs))):
                return next((x for x in self._held_out if not _are_same(own[x], theirs[x])), None)
        return None


def _are_same(first: np.ndarray, second: np.ndarray) -> bool:
    """Compares two multisets."""
    return len(first) == len(second) and np.allclose(np.sort(first), np.sort(second), 0, _TOLERANCE)


def _read(dataset: Any, index: int) -> Any:
    seed_generators(0, torch.device("cpu"))  # for random transforms
    return dataset[index]


def _source_of(dataset: Any) -> _Source:
    places = np.linspace(0, len(dataset) - 1, min(len(dataset), _PROBES), dtype=int).tolist()
    return _Source(len(dataset), digest([_read(dataset, i) for i in places]))


def _indices_by_source(parts: Sequence[Any]) -> dict[_Source, set[int]]:
    """Returns the indices that the subsets in `parts` use."""
    sources: dict[int, _Source] = {}
    result = collections.defaultdict(set)
    for dataset, indices in subsets_in(parts):
        if id(dataset) not in sources:
            sources[id(dataset)] = _source_of(dataset)
        result[sources[id(dataset)]].update(indices.tolist())
    return dict(result)


def subsets_in(
    datasets: Iterable[Any], seen: set[int] | None = None
) -> Iterator[tuple[Any, np.ndarray]]:
    """Yields the source and indices of each subset in `datasets`, or within those that wrap one."""
    seen = set() if seen is None else seen
    for dataset in datasets:
        if id(dataset) in seen:
            continue
        seen.add(id(dataset))
        if isinstance(dataset, Subset):
            source, indices = dataset.dataset, np.asarray(dataset.indices, np.int64)
            while isinstance(source, Subset):
                indices = np.asarray(source.indices, np.int64)[indices]
                source = source.dataset
            yield source, indices
        elif isinstance(dataset, ConcatDataset):
            yield from subsets_in(dataset.datasets, seen)
        else:
            members = getattr(dataset, "__dict__", {}).values()
            yield from subsets_in(
                [member for member in members if isinstance(member, Dataset)], seen
            )


def _standardized(sets: Sets) -> dict[str, np.ndarray]:
    """Returns two numbers for each sample, which a scaler of the task does not change.

    They are fixed combinations of the sample's values, after standardizing these over all sets. The
    second covers only the inputs, because the labels may have random noise.
    """
    parts = [part for own in sets.values() for part in own]
    reads = sum(len(part) for part in parts if type(part) is not TensorDataset)
    if reads > _MAX_READS or sum(map(len, parts)) > _MAX_SAMPLES:
        raise ValueError("too many samples")
    table = np.nan_to_num(np.concatenate([_rows_of(part) for part in parts if len(part)]), False)
    spread = table.std(0)
    varying = spread > 1e-9 * np.abs(table).max(0)
    weights = np.random.default_rng(0).normal(size=table.shape[1]) / np.where(
        varying, spread, np.inf
    )
    terms = (table - table.mean(0)) * weights / table.shape[1] ** 0.5
    numbers = np.column_stack([terms.sum(1), terms[:, :_MAX_VALUES].sum(1)])
    ends = np.cumsum([sum(map(len, own)) for own in sets.values()])
    return dict(zip(sets, np.split(numbers, ends)))


def _rows_of(dataset: Any) -> np.ndarray:
    if type(dataset) is TensorDataset:
        return np.hstack([_some_values(field, len(dataset)) for field in dataset.tensors])
    samples = (_read(dataset, index) for index in range(len(dataset)))
    return np.vstack([np.hstack(list(_fields_of(sample))) for sample in samples])


def _fields_of(sample: Any) -> Iterator[np.ndarray]:
    if isinstance(sample, (tuple, Mapping)):
        for field in sample.values() if isinstance(sample, Mapping) else sample:
            yield from _fields_of(field)
        return
    try:
        yield _some_values(torch.as_tensor(sample), 1)
    except (TypeError, ValueError, RuntimeError):  # such as text or an image
        yield np.full((1, 1), digest(sample) / 2**64)


def _some_values(field: torch.Tensor, rows: int) -> np.ndarray:
    """Returns evenly spaced values of each row, as many for any length but 1."""
    table = field.detach().reshape(rows, -1)
    columns = np.linspace(
        0, table.shape[1] - 1, _MAX_VALUES if table.shape[1] > 1 else 1, dtype=int
    )
    return table[:, torch.from_numpy(columns)].to("cpu", torch.float64).numpy()
