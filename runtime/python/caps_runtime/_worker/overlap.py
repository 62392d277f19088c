"""Finds training samples that would enter a privacy mechanism more than once."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from torch.utils.data import ConcatDataset, Subset, TensorDataset

from .errors import TaskError
from .reproducibility import digest
from .streams import is_stream
from .tensors import is_storable

#: Datasets of one size count as copies if this many distinct samples of them are equal.
_PROBE_SAMPLES = 8


def refuse_overlap(parts: Sequence[Any], per_sample: bool, seed: Callable[[int], None]) -> None:
    """Raises TaskError if nodes share a sample or, with `per_sample`, if a node repeats one.

    `parts` holds each node's dataset, or one for all. Subsets, concatenations, views of a tensor
    and copies of a whole dataset are recognized. `seed` seeds all random generators.
    """
    nodes = _shared_storage(parts, per_sample) or _copies(parts, seed)
    if nodes is None:
        return
    if nodes[0] == nodes[1]:
        raise TaskError(
            "Task.train contains a sample more than once, so clipping would not bound its "
            "influence; do not oversample"
        )
    raise TaskError(
        f"Task.train gives the same samples to nodes {nodes[0]} and {nodes[1]}, so they would "
        "spend the privacy budgets of both; give each node its own samples"
    )


def _shared_storage(parts: Sequence[Any], per_sample: bool) -> tuple[int, int] | None:
    rows = np.concatenate(
        [np.insert(_locations(x), 2, node, axis=1) for node, x in enumerate(parts)]
    )
    rows = rows[np.lexsort(rows.T[::-1])]
    before, after = rows[:-1], rows[1:]
    is_repeated = (before[:, :2] == after[:, :2]).all(axis=1)
    for i in np.flatnonzero(is_repeated & (per_sample | (before[:, 2] != after[:, 2])))[:1]:
        return before[i, 2], after[i, 2]
    return None


def _locations(dataset: Any, indices: np.ndarray | None = None) -> np.ndarray:
    """Returns [samples, 2]: a dataset's id and an index, or 0 and the address of a row."""
    if is_stream(dataset):
        return np.array([[id(dataset), 0]])
    if indices is None:
        indices = np.arange(len(dataset))
    indices = np.where(indices < 0, indices + len(dataset), indices)
    if type(dataset) is Subset:
        return _locations(dataset.dataset, np.asarray(dataset.indices, np.int64)[indices])
    if type(dataset) is ConcatDataset:
        return np.concatenate([_locations(x) for x in dataset.datasets])[indices]
    origin, offsets = id(dataset), indices
    x = dataset.tensors[0] if type(dataset) is TensorDataset else None
    if x is not None and is_storable(x) and x.numel() and x.stride(0):
        origin, offsets = 0, x.data_ptr() + indices * x.stride(0) * x.element_size()
    return np.column_stack([np.full_like(offsets, origin), offsets])


def _copies(parts: Sequence[Any], seed: Callable[[int], None]) -> tuple[int, int] | None:
    owners: dict[tuple[int, ...], int] = {}
    for node, part in enumerate(parts):
        if is_stream(part):
            continue
        seed(0)
        probes = []
        with contextlib.suppress(Exception):  # reported by the step that needs the sample
            probes = [digest(part[i * len(part) // _PROBE_SAMPLES]) for i in range(_PROBE_SAMPLES)]
        first = owners.setdefault((len(part), *probes), node)
        # Few distinct values may well be equal by chance.
        if first != node and len(set(probes)) == _PROBE_SAMPLES:
            return first, node
    return None
