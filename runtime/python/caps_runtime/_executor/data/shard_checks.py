"""Warns if the datasets from ``Task.train(node)`` or ``Task.test(node)`` overlap.

A typical mistake is to call ``random_split`` in that function and to return the node's part. Each
call shuffles differently, so the parts overlap and miss samples. The checks compare probes, which
are lists of the hashes of samples.

Only a part of a large dataset is read, so the absence of a warning is no proof.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import torch
from torch.utils.data import Subset, TensorDataset

from ..transport.tensors import is_storable
from ..user_code.generators import Generators
from ..user_code.reproducibility import MAX_READ_BYTES, MAX_READ_SAMPLES, content_size, digest
from .streams import Stream

_CPU = torch.device("cpu")
#: Only the datasets of this many nodes are compared.
_MAX_NODES = 32
#: Datasets overlap if they have this many times more equal samples than chance would explain.
_CHANCE_MARGIN = 3
_ADVICE = (
    "shuffle with a new generator that has the same seed on all nodes, such as "
    "torch.Generator().manual_seed(0)"
)
#: Part of both warnings, because the checks cannot tell generated samples from shuffled or
#: augmented ones.
_SYNTHETIC_ADVICE = (
    "If the samples are synthetic, draw them from a new generator whose seed depends on the node"
)


def overlap_warnings(parts: Sequence[Any]) -> list[str]:
    """Warns if the nodes share training samples. `parts` has each node's dataset or `Stream`."""
    if len(parts := parts[:_MAX_NODES]) < 2:
        return []
    if not _share_samples([_probe(part, len(parts)) for part in parts]):
        return []
    return [
        "the datasets of Task.train(node) overlap: given the same random numbers, several nodes "
        f"read the same samples. To divide one dataset, pass it as Task.train, or {_ADVICE}. "
        f"{_SYNTHETIC_ADVICE}"
    ]


class NodeDataset:
    """Builds one node's dataset, and detects whether its samples were selected at random."""

    def __init__(self, name: str, build: Callable[[], Any]) -> None:
        """Calls `build` without reseeding, and notes whether it has drawn random numbers."""
        self._name, self._build = name, build
        self._generators = Generators([build], _CPU)
        before = digest(self._generators.state())
        self.value = build()
        self.is_random = digest(self._generators.state()) != before

    def warnings(
        self,
        stream: Stream | None = None,
        others: Sequence[Any] = (),
        other_sizes: Sequence[int] = (),
    ) -> list[str]:
        """Builds the dataset with another seed, and warns if that selects other samples.

        If the dataset is iterable, `stream` must be its `Stream`. A random selection is harmless if
        no other node uses the same source. To find that out, pass the other nodes' datasets as
        `others`, or their sizes as `other_sizes` if only their own hosts can read them.
        """
        is_selected = False
        # Ignore exceptions, because the task's function may not work a second time.
        with self._generators.preserved(), contextlib.suppress(Exception):
            self._generators.seed(digest("another seed"))
            if stream is not None:
                is_selected = self._stream_selects(stream, others)
            elif self.is_random and _are_selections(self.value, second := self._build()):
                is_selected = not (
                    _is_own_source(self.value, second, others)
                    or _fills_source(self.value, second, other_sizes)
                )
        warning = (
            f"Task.{self._name}(node) gives other samples for other random numbers, which differ "
            "in each call. If it selects from a dataset that another node or split also uses, the "
            f"parts overlap and miss samples; {_ADVICE}. {_SYNTHETIC_ADVICE}"
        )
        return [warning] if is_selected else []

    def _stream_selects(self, stream: Stream, others: Sequence[Stream]) -> bool:
        """Whether another seed makes the stream yield other samples of a shared source."""
        prefix = stream.prefix()
        if not (self.is_random or prefix.draws_at_start or prefix.draws_later):
            return False
        second = Stream(stream.name, self._build() if self.is_random else self.value, 0)
        second_prefix = second.prefix()
        has_same_samples = set(prefix.digests) == set(second_prefix.digests)
        if has_same_samples or _is_own_source(stream, second, others):
            return False
        # Two shuffles of a long stream may begin without a common sample. Unlike a stream of
        # synthetic samples, they draw their random numbers in advance.
        is_shuffled = not prefix.is_complete and not prefix.draws_later
        return is_shuffled or _share_samples([prefix.digests, second_prefix.digests])


def _is_own_source(first: Any, second: Any, others: Sequence[Any]) -> bool:
    """Whether two builds of a node's dataset select from data that none of `others` uses.

    Such a random selection is harmless, because it cannot overlap another node's samples.
    """
    if not (others := others[:_MAX_NODES]):
        return False
    foreign = {hashed for other in others for hashed in _probe(other, len(others))}
    probes = _probe(first), _probe(second)
    if not all(map(foreign.isdisjoint, probes)):
        return False
    # Small selections may have no sample in common.
    return _share_samples(probes) or (
        _have_one_source(first, second) and foreign.isdisjoint(_probe(first.dataset))
    )


def _fills_source(first: Any, second: Any, other_sizes: Sequence[int]) -> bool:
    """Whether a node's selections leave too little of their source for any other node's part.

    The source is then assumed to be the node's own, as when it trains on 900 of its 1,000 samples.
    Sizes cannot tell this case from several nodes that each select most of one common source.
    """
    if not other_sizes or not _have_one_source(first, second):
        return False
    return len(first.dataset) - len(first) < min(other_sizes)


def _have_one_source(first: Any, second: Any) -> bool:
    return type(first) is type(second) is Subset and _probe(first.dataset) == _probe(second.dataset)


def _are_selections(first: Any, second: Any) -> bool:
    """Whether two map-style datasets are different parts of one source."""
    if type(first) is type(second) is Subset:
        indices = [np.sort(_source_indices(subset)) for subset in (first, second)]
        if not np.array_equal(indices[0], indices[1]):
            return True
    probes = _probe(first), _probe(second)
    first_hashes, second_hashes = map(set, probes)
    if len(probes[1]) < len(second) and isinstance(_canonical_order(second), range):
        # A probe of a shuffled dataset covers only a part of it, so two permutations of the same
        # samples also differ. Their probes are expected to have `permuted` samples in common, while
        # those of two parts of a larger source have at most half as many. The threshold is midway.
        permuted = len(first_hashes) * len(probes[1]) / len(second)
        if len(first_hashes & second_hashes) > 0.75 * permuted:
            return False
    return first_hashes != second_hashes and _share_samples(probes)


def _share_samples(probes: Sequence[list[int]]) -> bool:
    """Whether datasets have more samples in common than the duplicates within each explain."""
    # A sample that repeats within one dataset is no evidence, and shows how often samples are equal
    # by chance.
    repeated = {hashed for probe in probes for hashed, count in Counter(probe).items() if count > 1}
    unique = [hashed for probe in probes for hashed in probe if hashed not in repeated]
    by_chance = (len(probes) - 1) * (len(repeated) + 1)
    return len(unique) - len(set(unique)) > _CHANCE_MARGIN * by_chance


def _probe(dataset: Any, parts: int = 1) -> list[int]:
    """Returns the hashes of some samples, reading at most 1 / `parts` of the startup limits."""
    if isinstance(dataset, Stream):
        return dataset.prefix(parts).digests
    result, size = [], 0
    generators = Generators([dataset], _CPU)
    # The step that needs a sample reports its error.
    with generators.preserved(), contextlib.suppress(Exception):
        for index in _canonical_order(dataset)[: MAX_READ_SAMPLES // parts]:
            generators.seed(0)  # copies of a sample get the same augmentation
            result.append(digest(sample := dataset[int(index)]))
            if (size := size + content_size(sample)) * parts > MAX_READ_BYTES:
                break
    return result


def _canonical_order(dataset: Any) -> range | np.ndarray | torch.Tensor:
    """Returns indices that undo a shuffle, if possible, so that short probes find an overlap."""
    if type(dataset) is Subset:
        return np.unique(_source_indices(dataset), return_index=True)[1]
    rows = dataset.tensors[0] if type(dataset) is TensorDataset else dataset
    if is_storable(rows) and rows.is_floating_point():
        return rows.unsqueeze(-1).sum(tuple(range(1, rows.dim() + 1))).argsort()
    return range(len(dataset))


def _source_indices(subset: Subset) -> np.ndarray:
    indices = np.asarray(subset.indices, np.int64)
    return _source_indices(subset.dataset)[indices] if type(subset.dataset) is Subset else indices
