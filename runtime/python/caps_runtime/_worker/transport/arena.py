"""The shared memory through which the tensors of one request pass, apart from a model's own."""

from __future__ import annotations

import functools
import math
import mmap
import os
from collections.abc import Mapping, Sequence
from typing import Any

import torch

from .tensors import DTYPE_NAMES, DTYPES

#: A vector's dtype as in safetensors, number of elements and offset in bytes.
Place = Sequence[Any]

_ALIGNMENT = 64


class Arena:
    """A memory file that grows as either process needs it; see runtime/bridge/shared_arena.hpp."""

    def __init__(self, memory_fd: int) -> None:
        self._memory_fd = memory_fd
        self._memory: mmap.mmap | bytes = b""
        #: Of all mappings so far, because views keep the earlier ones alive.
        self._addresses: list[range] = []

    def view(self, dtype: torch.dtype, shape: Sequence[int], offset: int) -> torch.Tensor:
        """The result stays valid when the file grows. `offset` is in bytes."""
        count = math.prod(shape)
        if count == 0:
            return torch.empty(shape, dtype=dtype, device="cpu")
        if (end := offset + count * _element_size(dtype)) > len(self._memory):
            if os.fstat(self._memory_fd).st_size < end:
                os.ftruncate(self._memory_fd, 2 * end)
            self._memory = mmap.mmap(self._memory_fd, 0)
            first = torch.frombuffer(self._memory, dtype=torch.uint8).data_ptr()
            self._addresses.append(range(first, first + len(self._memory)))
        result = torch.frombuffer(self._memory, dtype=dtype, count=count, offset=offset)
        return result if len(shape) == 1 else result.view(shape)

    def vector(self, place: Place) -> torch.Tensor:
        name, numel, offset = place
        return self.view(DTYPES[name], (numel,), offset)

    def store(
        self, tables: Sequence[Mapping[str, list[torch.Tensor]]], offset: int
    ) -> list[dict[str, Place]]:
        """Writes each list of tensors as one vector, in the order in which the program does.

        A tensor that is a view of its place needs no copy. Returns the places.
        """
        result, moves = [], []
        for table in tables:
            result.append(places := {})
            for name, tensors in sorted(table.items()):
                sizes = [x.numel() for x in tensors]
                offset += -offset % _ALIGNMENT
                places[name] = DTYPE_NAMES[tensors[0].dtype], sum(sizes), offset
                offset = _end(places[name])
                for part, x in zip(self.vector(places[name]).split(sizes), tensors):
                    if not self._contains(x):
                        moves.append((part, x.detach()))
                    elif x.data_ptr() != part.data_ptr() or not x.is_contiguous():
                        moves.append((part, x.detach().clone()))  # another may overwrite it
        for part, x in moves:
            part.view(x.shape).copy_(x)
        return result

    def _contains(self, tensor: torch.Tensor) -> bool:
        return tensor.is_cpu and any(tensor.data_ptr() in x for x in self._addresses)


def _end(place: Place) -> int:
    name, numel, offset = place
    return offset + numel * _element_size(DTYPES[name])


@functools.cache
def _element_size(dtype: torch.dtype) -> int:
    return torch.empty(0, dtype=dtype, device="cpu").element_size()
