"""Draws and reads the nodes' training batches, in the role of a DataLoader."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
import torch
from torch.utils.data import Subset, TensorDataset

from ...task import Task
from ..errors import TaskError
from ..transport.task_wire import LaterBatch, LoaderDescription, Settings
from ..user_code.generators import Generators
from ..user_code.reproducibility import digest
from .datasets import PrivateSplit, Split, collate, read_batch
from .prefetch import Prefetcher, Request
from .samplers import Epoch, Samplers
from .streams import StreamSplit

#: Batches that each prefetching process reads ahead for a node, as in a DataLoader.
_PREFETCH_FACTOR = 2
_MAX_PROCESSES = 64
_SAMPLED_STREAM = "Task.train is a stream, which cannot have a sampler; shuffle in the stream"


class Loader:
    """Reads the training batches of all nodes, with the task's samplers and prefetching.

    Open streams and prefetched batches are only caches, so any executor returns the same batch.
    """

    def __init__(
        self, task: Task, split: Split | PrivateSplit | StreamSplit, settings: Settings
    ) -> None:
        _check_fields(task, isinstance(split, StreamSplit))
        self._task, self._split = task, split
        self._lookahead = _PREFETCH_FACTOR * task.prefetch
        self._samplers: Samplers | None = None
        self._prefetcher: Prefetcher | None = None
        #: With ``Task.aligned``, the generators of each node's dataset.
        self._own_generators: dict[int, Generators] = {}
        if task.sampler is not None or task.batch_sampler is not None:
            self._samplers = Samplers(task, settings, kept_epochs=self._lookahead + 1)

    def describe(self) -> LoaderDescription:
        return LoaderDescription(
            has_sampler=self._samplers is not None,
            has_batch_sampler=self._task.batch_sampler is not None,
            stream_sizes=getattr(self._split, "stream_sizes", []),
            lookahead=self._lookahead,
            shares_stream=isinstance(self._split, StreamSplit) and not self._split.is_per_node,
            is_aligned=bool(self._task.aligned),
        )

    def dry_run_samples(self, index: int) -> list[int] | None:
        """Returns the samples of dry-run batch 0 or 1 from the batch sampler, or None without one.

        ``Task.collate`` may accept only batches that the sampler has formed.
        """
        if self._task.batch_sampler is None or not isinstance(self._split, Split):
            return None
        node = next((i for i, size in enumerate(self._split.node_sizes) if size), 0)
        epoch = self.epoch(node, np.arange(len(self._split.parts[0])), 0)
        return np.split(epoch.samples, epoch.ends[:-1])[index % len(epoch.ends)].tolist()

    def epoch(self, node: int, shard: np.ndarray, number: int) -> Epoch:
        """Returns a node's batches in one epoch. `shard` holds the indices of its samples.

        A stream (an iterable dataset) has no sample indices, so each of its batches is given by
        its number in the stream. `read` gets that number as the request's only sample.
        """
        if reader := self._split.reader(node):
            if self._samplers is not None:
                raise TaskError(_SAMPLED_STREAM)
            if len(shard) != self._split.node_sizes[node]:
                raise TaskError(
                    f"Task.train({node}) is a stream, whose samples have no indices; remove "
                    "data.samples_per_node and evaluation.client_holdout"
                )
            positions = reader.positions(number)
            return Epoch(np.array(positions), np.arange(len(positions)) + 1)
        assert self._samplers is not None and not isinstance(self._split, StreamSplit)
        # The sampler works on the user's own dataset, so translate the indices there and back.
        shard = np.sort(shard)
        dataset, start = self._split.dataset_of(shard)
        epoch = self._samplers.epoch(node, dataset, shard - start, number)
        return Epoch(shard[epoch.samples], epoch.ends)

    def read(
        self, request: Request, upcoming: Sequence[LaterBatch], generators: Generators
    ) -> tuple[Any, int]:
        """Returns a batch and its size. `upcoming` lists the node's next batches, to prefetch.

        The generators end in the same state with and without prefetching, so the model's dropout
        does not depend on ``Task.prefetch``.
        """
        if self._task.prefetch:
            result = self._read_ahead(request, upcoming, generators)
        else:
            result = self._read(request, generators)
        if self._task.aligned:  # all nodes read with one seed, but have their own dropout
            generators.seed(digest(request.seed, request.node))
        return result

    def _read_ahead(
        self, request: Request, upcoming: Sequence[LaterBatch], generators: Generators
    ) -> tuple[Any, int]:
        is_stream = self._split.reader(request.node) is not None
        if self._prefetcher is None:
            self._prefetcher = Prefetcher(
                lambda wanted: (self._read(wanted, generators), generators.state()),
                self._task.prefetch,
            )
        # The batch was read in another process. Take over the state in which that left the
        # generators.
        later = [Request(request.node, tuple(batch.samples), batch.seed) for batch in upcoming]
        result, state = self._prefetcher.read(request, later, is_stream)
        generators.seed(request.seed)  # those of the device are not in the state
        generators.restore(state)
        return result

    def _read(self, request: Request, generators: Generators) -> tuple[Any, int]:
        if reader := self._split.reader(request.node):
            samples = reader.read(request.samples[0])
            generators.seed(request.seed)
            return collate(self._task, samples), len(samples)
        if isinstance(self._split, PrivateSplit):
            self._split.prepare(request.samples, request.seed)
        generators.seed(request.seed)
        if self._task.aligned and self._split.node_sizes:
            return self._read_columns(request), len(request.samples)
        return read_batch(self._task, self._split, request.samples), len(request.samples)

    def _read_columns(self, request: Request) -> Any:
        """Reads a node's own dataset with the same random numbers as the aligned ones of others."""
        assert not isinstance(self._split, StreamSplit)
        dataset, start = self._split.dataset_of(request.samples)
        if request.node not in self._own_generators:
            self._own_generators[request.node] = Generators([dataset], torch.device("cpu"))
        generators = self._own_generators[request.node]
        generators.seed(request.seed)
        if not _may_transform_samples(dataset):
            return read_batch(self._task, self._split, request.samples)
        # One node may draw more numbers per sample, as for a flip and noise beside only the flip.
        samples = []
        for index, sample in enumerate(request.samples, 1):
            generators.seed((request.seed + index) % 2**64)
            samples.append(dataset[sample - start])
        generators.seed(request.seed)
        return collate(self._task, samples)


def _may_transform_samples(dataset: Any) -> bool:
    """Whether the user's code reads the samples of a dataset one by one."""
    if isinstance(dataset, Subset):
        return _may_transform_samples(dataset.dataset)
    is_stored = type(dataset) in (torch.Tensor, np.ndarray, list, tuple, range, TensorDataset)
    return not is_stored and not hasattr(dataset, "__getitems__")


def _check_fields(task: Task, is_stream: bool) -> None:
    if type(task.prefetch) is not int or not 0 <= task.prefetch <= _MAX_PROCESSES:
        raise TaskError(
            f"Task.prefetch is {task.prefetch!r}, expected a number of processes from 0 to "
            f"{_MAX_PROCESSES}"
        )
    samplers = {name: getattr(task, name) for name in ("sampler", "batch_sampler")}
    samplers = {name: sampler for name, sampler in samplers.items() if sampler is not None}
    for name, value in samplers.items():
        if not callable(value):
            raise TaskError(
                f"Task.{name} is {type(value).__name__}, expected a function that builds one for "
                "a node's samples, such as lambda dataset: "
                "WeightedRandomSampler(weights[dataset.indices], len(dataset))"
            )
    if len(samplers) > 1:
        raise TaskError("Task.sampler and Task.batch_sampler exclude each other; remove one")
    if is_stream and samplers:
        raise TaskError(_SAMPLED_STREAM)
    if is_stream and task.aligned:
        raise TaskError("Task.aligned needs map-style datasets, because a stream has no rows")
    if is_stream and task.labels is not None:
        raise TaskError("Task.labels is not used, because a stream is not partitioned; remove it")
