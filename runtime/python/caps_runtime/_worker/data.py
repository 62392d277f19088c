"""The datasets of a task."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
from collections.abc import MutableMapping, Sequence
from typing import Any

import numpy as np
import torch
from torch.utils.data import ConcatDataset, IterableDataset, TensorDataset

from .errors import TaskError
from .reproducibility import digest, seed_generators

#: Reading every sample could take as long as an epoch.
_DIGEST_SAMPLES = 32


class Split:
    """``Task.train`` or ``Task.test``, with per-node datasets concatenated."""

    def __init__(self, name: str, source: Any, nodes: int) -> None:
        per_node = callable(source) and not hasattr(source, "__len__")
        self._parts = [source(i) for i in range(nodes)] if per_node else [source]
        for part in self._parts:
            indexable = hasattr(part, "__len__") and hasattr(part, "__getitem__")
            if not indexable or isinstance(part, IterableDataset):
                raise TaskError(
                    f"Task.{name} is {type(part).__name__}, expected a map-style dataset "
                    "with __len__ and __getitem__"
                )
        self._dataset = ConcatDataset(self._parts) if per_node else source
        self.node_sizes = [len(x) for x in self._parts] if per_node else []
        self.size = len(self._dataset)
        self._shard_size = max(1, self.node_sizes[0] if per_node else -(-self.size // nodes))
        if self.size == 0:
            raise TaskError(f"Task.{name} has no samples")

    def first_batch(self, batch_size: int) -> range:
        """Returns indices for a batch of the size that node 0 uses; 0 stands for a full batch."""
        return range(min(batch_size or self.size, self._shard_size))

    def fetch(self, indices: Sequence[int]) -> Any:
        """Reads samples as a DataLoader does."""
        if getattr(self._dataset, "__getitems__", None):
            return self._dataset.__getitems__(list(indices))
        return [self._dataset[i] for i in indices]

    def digest(self) -> int | None:
        """Hashes the tensors of a TensorDataset, or else evenly spaced samples.

        Returns None if the same seed does not give the same samples.
        """
        if all(type(x) is TensorDataset for x in self._parts):
            return digest([x.tensors for x in self._parts])
        first = self._sample_digest()
        return first if first == self._sample_digest() else None

    def _sample_digest(self) -> int:
        seed_generators(0)
        digests = []
        for index in np.linspace(0, self.size - 1, min(self.size, _DIGEST_SAMPLES)):
            with contextlib.suppress(Exception):  # reported by the step that needs the sample
                digests.append(digest(self.fetch([round(index)])))
        return digest(digests)


def class_indices(labels: Any, size: int) -> torch.Tensor:
    """Numbers the distinct labels in sorted order. Returns int64 of shape [size]."""
    values = np.asarray(labels.cpu() if torch.is_tensor(labels) else labels)
    if values.shape != (size,):
        raise TaskError(
            f"Task.labels has shape {list(values.shape)}, expected one label for each of the "
            f"{size} training samples"
        )
    return torch.from_numpy(np.unique(values, return_inverse=True)[1]).long()


def to_device(batch: Any, device: torch.device) -> Any:
    """Moves the tensors in a batch, keeping the types of its containers."""
    if hasattr(batch, "to"):
        return batch.to(device)
    if isinstance(batch, (list, tuple)):
        return getattr(batch, "_make", type(batch))(to_device(x, device) for x in batch)
    if isinstance(batch, MutableMapping):
        batch = copy.copy(batch)
        batch.update({key: to_device(x, device) for key, x in batch.items()})
    elif dataclasses.is_dataclass(batch):
        return dataclasses.replace(batch, **to_device(vars(batch), device))
    return batch
