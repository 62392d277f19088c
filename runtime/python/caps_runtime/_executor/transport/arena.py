"""The shared memory through which the tensors of a protocol's method pass.

The runtime and the executor of a Python protocol both map it, and send each other only a `Place`:
the dtype, shape and byte offset of a tensor. Its users allocate the offsets; this module only maps
the memory.
"""

from __future__ import annotations

import functools
import math
import mmap
import os
from struct import Struct

import torch

from .protocol_wire import Place

#: The dtype in which each type of number travels, and the layout of that dtype.
NUMBER_DTYPES = {bool: torch.bool, int: torch.int64, float: torch.float64}
_LAYOUTS = {torch.bool: Struct("?"), torch.int64: Struct("q"), torch.float64: Struct("d")}


class Arena:
    """A memory file that grows as either process needs it; see shared_file.hpp."""

    def __init__(self, memory_fd: int) -> None:
        self._memory_fd = memory_fd
        #: All mappings so far. Old ones stay, so that no other tensor gets the address of a view.
        self._mappings: list[mmap.mmap] = []

    def view(self, place: Place) -> torch.Tensor:
        """Returns a tensor in the shared memory, which stays valid when the file grows."""
        dtype, shape, count = place.dtype, place.shape, math.prod(place.shape)
        if count == 0:
            return torch.empty(shape, dtype=dtype, device="cpu")
        memory = self._map(place.offset + count * _element_size(dtype))
        result = torch.frombuffer(memory, dtype=dtype, count=count, offset=place.offset)
        return result if len(shape) == 1 else result.view(shape)

    def read_number(self, place: Place) -> float:
        """Returns a tensor without dimensions as a number, if possible without PyTorch's cost."""
        if (layout := _LAYOUTS.get(place.dtype)) is None:
            return self.view(place).item()
        number: float = layout.unpack_from(self._map(place.offset + layout.size), place.offset)[0]
        return number

    def write_number(self, value: float, offset: int) -> Place:
        """Writes a bool, int or float, which `read_number` returns with the same type."""
        dtype = NUMBER_DTYPES[type(value)]
        layout = _LAYOUTS[dtype]
        layout.pack_into(self._map(offset + layout.size), offset, value)
        return Place(dtype, [], offset)

    def _map(self, size: int) -> mmap.mmap:
        """Returns at least `size` bytes."""
        if not self._mappings or size > len(self._mappings[-1]):
            if os.fstat(self._memory_fd).st_size < size:
                os.ftruncate(self._memory_fd, 2 * size)
            self._mappings.append(mmap.mmap(self._memory_fd, 0))
        return self._mappings[-1]


@functools.cache
def _element_size(dtype: torch.dtype) -> int:
    return torch.empty(0, dtype=dtype, device="cpu").element_size()
