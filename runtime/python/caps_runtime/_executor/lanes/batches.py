"""Takes a batch apart into its tensors, which a graph reads, and its form, which selects one."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from typing import Any

import torch

from .purity import ImpureStepError

_CONSTANTS = (bool, int, float, str, type(None))


def form_of(batch: Any, tensors: list[torch.Tensor]) -> Hashable:
    """Returns all of a batch but the values of its tensors, which it appends to `tensors`."""
    kind: Any = type(batch)
    if kind is torch.Tensor and batch.is_cuda and not batch.requires_grad:
        tensors.append(batch)
        # The strides and the alignment decide which kernels run.
        return batch.dtype, batch.shape, batch.stride(), batch.storage_offset()
    if kind in (list, tuple) or hasattr(kind, "_make"):
        return kind, *[form_of(item, tensors) for item in batch]
    if kind is dict:
        return kind, *[(key, form_of(item, tensors)) for key, item in batch.items()]
    if kind in _CONSTANTS:
        return kind, batch
    raise ImpureStepError(f"its batch contains a {kind.__name__}")


def with_tensors(batch: Any, tensors: Iterator[torch.Tensor]) -> Any:
    """Returns a new batch of the same form, with other tensors in the order of `form_of`."""
    kind = type(batch)
    if kind is torch.Tensor:
        return next(tensors)
    if kind is dict:
        return {key: with_tensors(item, tensors) for key, item in batch.items()}
    if kind in _CONSTANTS:
        return batch
    return getattr(kind, "_make", kind)([with_tensors(item, tensors) for item in batch])


def memory_like(tensor: torch.Tensor) -> torch.Tensor:
    """Returns a new tensor with the same form."""
    if 0 in tensor.stride() and tensor.numel() > 1:
        raise ImpureStepError("its batch contains an expanded tensor")
    offset = int(tensor.storage_offset())
    span = 1 + sum((size - 1) * stride for size, stride in zip(tensor.shape, tensor.stride()))
    return tensor.new_empty(offset + max(span, 0)).as_strided(tensor.shape, tensor.stride(), offset)
