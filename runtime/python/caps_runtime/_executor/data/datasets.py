"""Opens a task's training, validation and test sets, and reads their samples by index.

Each set is a split, and its parts are the user's datasets: one per node, or one for all. A
`Split` is map-style, and a `StreamSplit` is iterable. A `PrivateSplit` is for data that only a
node's own host has, whether or not the run uses differential privacy.

The module also hashes the data, so that hosts and resumed runs detect a change, and builds batches.
"""

from __future__ import annotations

import array
import bisect
import contextlib
import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import numpy as np
import torch
from torch.utils.data import ConcatDataset, DataLoader, Subset, TensorDataset, default_collate

from ...task import Task
from ..errors import TaskError
from ..transport.task_wire import Settings
from ..transport.tensors import is_storable
from ..user_code.generators import Generators
from ..user_code.reproducibility import (
    MAX_READ_BYTES,
    MAX_READ_SAMPLES,
    content_size,
    copy_samples,
    digest,
    is_number_list,
)
from .overlap import OverlapCheck
from .shard_checks import NodeDataset, overlap_warnings
from .streams import StreamReader, StreamSplit, is_stream, node_stream, read_all, streams_digest

#: A dataset whose stored arrays are larger than this is hashed only by a few of its samples.
_MAX_ARRAY_BYTES = 256 << 20
_PROBE_SAMPLES = 32
#: Enough to find a transform that applies to one sample in fifty.
_REREAD_SAMPLES = 256

UNINDEXED_STREAM = "Task.train is a stream, whose samples cannot be evaluated; use the test set"


def open_splits(
    task: Task, settings: Settings, device: torch.device
) -> tuple[dict[str, Any], dict[str, list[str]]]:
    """Returns the sets that the task has by their names, and warnings about per-node datasets.

    A validation or test stream is read into memory.
    """
    splits: dict[str, Split | PrivateSplit | StreamSplit] = {}
    warnings: dict[str, list[str]] = {"train": []}
    fixed_train = []
    # `data.node_sizes` lists the nodes' sample counts, and so declares their data private.
    if settings.node_sizes:
        splits["train"] = PrivateSplit(task, settings, device)
    else:
        parts, first = _parts("train", task.train, settings.nodes)
        splits["train"], warnings["train"] = _open_train(parts, first, settings)
        if not is_stream(parts[0]) and not (first and first.is_random):
            fixed_train = parts[:1]
    if task.aligned:
        warnings["train"] = []  # the nodes are meant to have the same samples
        if len(sizes := set(splits["train"].node_sizes) - {0}) > 1:
            raise TaskError(
                f"Task.aligned needs the same rows on all nodes, but Task.train(node) has from "
                f"{min(sizes)} to {max(sizes)} samples"
            )
    for name, source in (("test", task.test), ("validation", task.validation)):
        if source is None:
            continue
        parts, first = _parts(name, source, settings.nodes)
        splits[name] = Split(name, parts, first is not None, settings.nodes)
        # A randomly selected test set could also overlap the node's training set. That can be ruled
        # out only by comparing with a training set that is not itself random. Without one, `others`
        # stays empty, which keeps the warning.
        others = fixed_train + parts[1:] if fixed_train else []
        warnings[name] = first.warnings(others=others) if first else []
    return splits, warnings


def datasets_of(task: Task, settings: Settings) -> dict[str, list[Any]]:
    """Builds the datasets of each set that the task has, except for streams and private data."""
    train = None if settings.node_sizes else task.train
    sources = {"train": train, "test": task.test, "validation": task.validation}
    return {
        name: [part for part in _parts(name, source, settings.nodes)[0] if not is_stream(part)]
        for name, source in sources.items()
        if source is not None
    }


def has_whole_samples(task: Task, train: Split | PrivateSplit | StreamSplit) -> bool:
    """Whether any executor can read training samples that the task's loss accepts.

    Otherwise, dry runs use the test set. A node's aligned dataset may have only some columns.
    """
    is_vertical = task.aligned and _is_per_node(task.train)
    return train.size > 0 and not is_vertical and not isinstance(train, PrivateSplit)


def _open_train(
    parts: list[Any], first: NodeDataset | None, settings: Settings
) -> tuple[Split | StreamSplit, list[str]]:
    streams = {node: part for node, part in enumerate(parts) if is_stream(part)}
    indexed = [node for node, part in enumerate(parts) if node not in streams and len(part)]
    split: Split | StreamSplit
    if streams and indexed:
        raise TaskError(
            f"Task.train({min(streams)}) is a stream, but Task.train({indexed[0]}) is not; use one "
            "kind of dataset for all nodes"
        )
    if streams:
        split = StreamSplit(streams, first is not None, settings)
        parts, stream = split.streams, split.streams[0]
    else:
        split, stream = Split("train", parts, first is not None, settings.nodes), None
        parts = list(split.parts)
    if first is None or len(parts) <= 1:
        return split, []
    return split, overlap_warnings(parts) or first.warnings(stream, parts[1:])


class Split:
    """A map-style set of the task, with per-node datasets concatenated."""

    def __init__(self, name: str, parts: Sequence[Any], per_node: bool, nodes: int) -> None:
        self._name, self.parts = name, [part for part in parts if len(part)]
        self._dataset: Any = ConcatDataset(self.parts) if per_node and self.parts else parts[0]
        self.node_sizes = [len(part) for part in parts] if per_node else []
        self.size = len(self._dataset)
        self._shard_size = len(self.parts[0]) if per_node and self.parts else -(-self.size // nodes)
        self._has_plain_tensors = all(
            type(part) is TensorDataset and all(map(_is_plain_tensor, part.tensors))
            for part in self.parts
        )
        self._device: torch.device | None = None
        #: The tensors of the parts that have been used there, by the id of the part.
        self._uploaded: dict[int, list[torch.Tensor]] = {}
        if self.size == 0 and not (per_node and name == "train"):
            raise TaskError(f"Task.{name} has no samples")

    def reader(self, node: int) -> None:
        """Returns None, because only a stream has a reader."""

    def dataset_of(self, indices: Sequence[int] | np.ndarray) -> tuple[Any, int]:
        """Returns the user's dataset that contains the ascending `indices`, and its offset.

        The offset is the index of that dataset's first sample in the split. If a node has inherited
        samples from another node's dataset, the result is the concatenation of all datasets.
        """
        if self.node_sizes:
            ends = self._dataset.cumulative_sizes
            index = bisect.bisect_right(ends, indices[0])
            if indices[-1] < ends[index]:
                return self.parts[index], ends[index] - len(self.parts[index])
        return self._dataset, 0

    def first_batch(self, batch_size: int) -> range:
        """Returns indices for a batch of the first node with data; 0 stands for a full batch."""
        return range(min(batch_size or self.size, self._shard_size))

    def last_batch(self, batch_size: int) -> range:
        """Like `first_batch`, but with other samples if the shard is larger than one batch."""
        return range(self._shard_size)[-batch_size:]

    def fetch(self, indices: Sequence[int]) -> Any:
        """Reads samples as a DataLoader does."""
        if read_samples := getattr(self._dataset, "__getitems__", None):
            return read_samples(list(indices))
        return [self._dataset[i] for i in indices]

    def gather(self, indices: Sequence[int]) -> list[torch.Tensor] | None:
        """Builds a batch with one indexing operation per tensor, instead of sample by sample.

        The result equals that of `default_collate`. Returns None unless the samples are rows of one
        TensorDataset of plain tensors.
        """
        if not self._has_plain_tensors:
            return None
        dataset: Any = self._dataset
        if self.node_sizes:
            dataset, start = self.dataset_of((min(indices), max(indices)))
            if dataset is self._dataset:  # samples of several nodes
                return None
            indices = [index - start for index in indices]
        rows = torch.frombuffer(array.array("q", indices), dtype=torch.int64)
        if self._device is None:
            return [tensor.index_select(0, rows) for tensor in dataset.tensors]
        if id(dataset) not in self._uploaded:
            # Labels stay on the host, where the default loss counts them.
            self._uploaded[id(dataset)] = [
                tensor.to(self._device) if tensor.dim() > 1 else tensor
                for tensor in dataset.tensors
            ]
        moved = rows.to(self._device, non_blocking=True)
        return [
            tensor.index_select(0, rows if tensor.is_cpu else moved)
            for tensor in self._uploaded[id(dataset)]
        ]

    def keep_on(self, device: torch.device, max_bytes: int) -> None:
        """Lets `gather` build its batches on a device, if the samples are tensors that fit."""
        if self._has_plain_tensors:
            size = sum(tensor.nbytes for part in self.parts for tensor in part.tensors)
            self._device = device if size <= max_bytes else None

    def digest(self, seed: Callable[[int], None]) -> tuple[int | None, list[str]]:
        """Hashes the data (see runtime/docs/reference/tasks.md); returns the hash and warnings.

        `seed` seeds all random generators.
        """

        def digest_of(indices: Iterable[int], value: int) -> int:
            seed(value)
            return digest([digest(sample) for sample in self._read(indices)])

        if self.size == 0:
            return None, []
        # Read a few samples twice with the same seed, because a hash of data that does not repeat
        # would be useless.
        probes = np.linspace(0, self.size - 1, min(self.size, _PROBE_SAMPLES), dtype=int).tolist()
        first = digest_of(probes, 0)
        seed(1)  # exposes random in-place changes, which the same seed would only repeat
        total_bytes = sum(map(content_size, self._read(probes))) * self.size // len(probes)
        if first != digest_of(probes, 0):
            return None, [
                f"Task.{self._name} gives different samples for the same seed, so results depend "
                "on the number of executors; clone a stored sample before modifying it, and use "
                "the global generators of torch, NumPy or random"
            ]
        # Hash a small dataset in full. For a large one, hash the arrays that store its samples,
        # which avoids running the transforms.
        if self.size <= MAX_READ_SAMPLES and total_bytes <= MAX_READ_BYTES:
            return digest_of(range(self.size), 0), []
        stored = [
            _stored_values(source)
            for source in {id(found): found for found in _sources(self._dataset)}.values()
        ]
        return digest(first, stored), []

    def has_changing_samples(self, seed: Callable[[int], None]) -> bool:
        """Whether a sample differs between two reads. `seed` seeds all random generators."""
        if self._has_plain_tensors:
            return False
        seed(0)
        # Only some nodes may augment their samples, so each dataset gets at least one read.
        spread = np.linspace(0, self.size - 1, _REREAD_SAMPLES, dtype=int).tolist()
        starts = itertools.accumulate((len(part) for part in self.parts[:-1]), initial=0)
        return any(
            len({digest(sample) for sample in self._read([index, index])}) > 1
            for index in (*spread, *starts)
        )

    def _read(self, indices: Iterable[int]) -> Iterator[Any]:
        for index in indices:
            with contextlib.suppress(Exception):  # reported by the step that needs the sample
                yield self.fetch([index])


class PrivateSplit:
    """``Task.train`` with ``data.node_sizes``: a node's dataset is built on its first use.

    An executor thus opens only the data of the nodes that it serves, and the samples need not exist
    on other hosts.
    """

    #: Empty, because no dataset exists at startup. `prepare` seeds their generators instead.
    parts = ()

    def __init__(self, task: Task, settings: Settings, device: torch.device) -> None:
        if not _is_per_node(task.train):
            raise TaskError(
                "data.node_sizes: Task.train must be a function from a node id to its dataset"
            )
        if task.test is None:
            raise TaskError(
                "data.node_sizes: Task.test is required, because the dry runs before training "
                "cannot use private samples"
            )
        if task.labels is not None:
            raise TaskError("data.node_sizes: Task.labels is not used; remove it")
        assert callable(task.train)
        self._source, self._settings, self._device = task.train, settings, device
        self.node_sizes = list(settings.node_sizes)
        self._starts = [0, *itertools.accumulate(self.node_sizes)]
        self.size = self._starts[-1]
        self._loaded: dict[int, tuple[Split, Generators]] = {}
        self._streams: dict[int, StreamReader] = {}
        self._digests: dict[int, tuple[int, list[str]]] = {}
        #: Checks each dataset before its first use in a run with differential privacy.
        self.overlap: OverlapCheck | None = None
        #: Likewise, in a run that holds out samples. It gets None for a stream.
        self.check_holdout: Callable[[Split | None, Callable[[int], None]], None] | None = None
        self._warnings: dict[int, list[str]] = {}

    def reader(self, node: int) -> StreamReader | None:
        """Returns None unless the node's dataset is a stream."""
        self._build(node)
        return self._streams.get(node)

    def dataset_of(self, indices: Sequence[int] | np.ndarray) -> tuple[Any, int]:
        """Like `Split.dataset_of`, for the samples of one node."""
        node = self._node_of(indices[0])
        return self._load(node)[0].parts[0], self._starts[node]

    def prepare(self, indices: Sequence[int], seed: int) -> None:
        """Builds the datasets of a batch and seeds the generators that they own."""
        for node in sorted({self._node_of(index) for index in indices}):
            self._load(node)[1].seed(digest(seed, node))

    def fetch(self, indices: Sequence[int]) -> Any:
        batches = [
            self._load(node)[0].fetch([index - self._starts[node] for index in group])
            for node, group in itertools.groupby(indices, self._node_of)
        ]
        return (
            batches[0] if len(batches) == 1 else [sample for batch in batches for sample in batch]
        )

    def digest(self, _: Callable[[int], None]) -> tuple[None, list[str]]:
        """Returns no hash, because hosts have no samples in common; see `node_digest`."""
        return None, []

    def node_digest(self, node: int, seed: Callable[[int], None]) -> tuple[int, list[str]]:
        """Like `Split.digest`, for one node."""
        self._build(node)
        if node not in self._digests:
            self._digests[node] = self._indexed_digest(node, seed)
        content, warnings = self._digests[node]
        return content, warnings + self._warnings[node]

    def _indexed_digest(self, node: int, seed: Callable[[int], None]) -> tuple[int, list[str]]:
        split, generators = self._load(node)

        def seed_all(value: int) -> None:
            generators.seed(value)
            seed(value)

        content, warnings = split.digest(seed_all)
        return digest(content), warnings

    def _node_of(self, index: int) -> int:
        return bisect.bisect_right(self._starts, index) - 1

    def _load(self, node: int) -> tuple[Split, Generators]:
        if self.reader(node):
            raise TaskError(UNINDEXED_STREAM)
        return self._loaded[node]

    def _build(self, node: int) -> None:
        if node in self._warnings:
            return
        # The dataset must not depend on what this executor has computed so far.
        Generators([self._source], self._device).seed(digest(self._settings.seed, node))
        name, size = f"train({node})", self.node_sizes[node]
        built = NodeDataset("train", functools.partial(self._source, node))
        dataset = _checked(name, built.value)
        stream = node_stream(dataset, node, self._settings) if is_stream(dataset) else None
        found = len(dataset) if stream is None else stream.size
        if found != size:
            raise TaskError(f"Task.{name} has {found} samples, but data.node_sizes lists {size}")
        if size == 0:
            self._digests[node], self._warnings[node] = (0, []), []
            return
        # Only the sizes of the other nodes' datasets are known here, so the check uses those.
        sizes = self.node_sizes[:node] + self.node_sizes[node + 1 :]
        warnings = built.warnings(stream, other_sizes=sizes) if any(sizes) else []
        if self.overlap is not None:
            warnings = self.overlap.add({node: dataset}, warnings)
        split: Split | None
        if stream is None:
            split = Split(name, [dataset], per_node=False, nodes=1)
            generators = Generators(split.parts, self._device)
            self._loaded[node] = split, generators
        else:
            split, generators = None, Generators([], self._device)
            self._digests[node] = streams_digest([stream]), []
            self._streams[node] = StreamReader(stream, self._settings, size=size)
        if self.check_holdout is not None:
            self.check_holdout(split, generators.seed)
        self._warnings[node] = warnings


def _parts(name: str, source: Any, nodes: int) -> tuple[list[Any], NodeDataset | None]:
    """Returns the datasets of a split: one per node, or a single one for all nodes.

    For per-node datasets, the second result wraps node 0's, to check for a random selection.
    """

    def prepared(dataset: Any) -> Any:
        dataset = _checked(name, dataset)
        return read_all(name, dataset) if name != "train" and is_stream(dataset) else dataset

    if source is None:  # no node has data
        return _parts(name, lambda _: None, nodes)
    if not _is_per_node(source):
        return [prepared(source)], None
    first = NodeDataset(name, lambda: prepared(source(0)))
    return [first.value, *(prepared(source(i)) for i in range(1, nodes))], first


def _checked(name: str, dataset: Any) -> Any:
    if dataset is None:  # a node without data
        return []
    if isinstance(dataset, DataLoader):
        raise TaskError(
            f"Task.{name} is a DataLoader, but the runtime forms each node's batches; pass "
            "loader.dataset instead. Replace collate_fn with Task.collate, sampler with "
            "Task(sampler=lambda dataset: ...), batch_sampler likewise, num_workers with "
            "Task.prefetch, and batch_size and drop_last with these keys of [training]"
        )
    is_indexable = hasattr(dataset, "__len__") and hasattr(dataset, "__getitem__")
    if not is_indexable and not is_stream(dataset):
        raise TaskError(
            f"Task.{name} is {type(dataset).__name__}, expected a map-style dataset "
            "with __len__ and __getitem__, or an IterableDataset"
        )
    return dataset


def _is_per_node(source: Any) -> bool:
    return callable(source) and not hasattr(source, "__len__") and not is_stream(source)


def _sources(dataset: Any) -> Iterator[Any]:
    """Yields the datasets within subsets and concatenations, and the indices of the subsets."""
    if isinstance(dataset, ConcatDataset):
        for part in dataset.datasets:
            yield from _sources(part)
    elif isinstance(dataset, Subset):
        yield np.asarray(dataset.indices)
        yield from _sources(dataset.dataset)
    else:
        yield dataset


def _stored_values(dataset: Any) -> list[Any]:
    """Returns the containers that hold the samples; empty if they are not in memory."""
    if isinstance(dataset, TensorDataset):
        return list(dataset.tensors)
    if type(dataset) in (list, tuple, range, np.ndarray, torch.Tensor):
        return [dataset]
    # Private attributes may be caches, and strings may be paths that differ between hosts.
    public = [member for name, member in getattr(dataset, "__dict__", {}).items() if name[0] != "_"]
    arrays = [
        value
        for value in public
        if torch.is_tensor(value) or (isinstance(value, np.ndarray) and value.dtype.kind in "biufc")
    ]
    # Arrays with less than one byte per sample cannot be where the samples are stored.
    if not len(dataset) <= content_size(arrays) <= _MAX_ARRAY_BYTES:
        return []
    return arrays + [member for member in public if is_number_list(member)]


def collate(task: Task, samples: Any) -> Any:
    """Builds a batch, which the task may modify in place."""
    return default_collate(samples) if task.collate is None else task.collate(copy_samples(samples))


def read_batch(task: Task, split: Any, indices: Sequence[int]) -> Any:
    """Like `collate`, for samples of a split."""
    if task.collate is None and isinstance(split, Split) and (batch := split.gather(indices)):
        return batch
    return collate(task, split.fetch(indices))


def _is_plain_tensor(tensor: Any) -> bool:
    """Whether `Split.gather` can index this tensor and get the same batch as a DataLoader.

    The tensor must be row-major. A DataLoader would keep another memory format, such as
    channels-last, and the format affects how kernels round.
    """
    is_dense = (
        type(tensor) is torch.Tensor
        and is_storable(tensor)
        and tensor.is_cpu
        and not tensor.requires_grad
    )
    return is_dense and tensor.stride() == tuple(
        tensor.shape[i + 1 :].numel() for i in range(tensor.dim())
    )


def class_indices(labels: Any, size: int) -> torch.Tensor:
    """Numbers the distinct labels in sorted order. Returns int64 of shape [size]."""
    values = np.asarray(labels.cpu() if torch.is_tensor(labels) else labels)
    if values.shape != (size,):
        raise TaskError(
            f"Task.labels has shape {list(values.shape)}, expected one label for each of the "
            f"{size} training samples"
        )
    return torch.from_numpy(np.unique(values, return_inverse=True)[1]).long()
