"""Lets a Python executor use the runtime's tensors without copying them.

The runtime keeps flat vectors in a shared memory file or on a GPU, and its requests refer to them
by offset. This module maps them, protects read-only vectors from the user's code, and splits
vectors into views. The C++ side is runtime/bridge/tasks/vector_heap.hpp.
"""

from __future__ import annotations

import abc
import collections
import ctypes
import functools
import mmap
import os
from collections.abc import Callable, Sequence

import torch
from torch._utils import _unflatten_dense_tensors

from .. import linux
from .task_wire import Place

#: Only vectors of this size are prefaulted or mapped copy-on-write. For smaller ones, the system
#: call costs more than the work that it saves.
_LARGE_BYTES = 64 << 10
#: Bounds each cache of views to about 10 MB.
_MAX_VIEWS = 20_000

_memcmp = ctypes.CDLL(None).memcmp
_memcmp.argtypes = ctypes.c_void_p, ctypes.c_void_p, ctypes.c_size_t


class VectorHeap(abc.ABC):
    """Gives access to the runtime's vectors, by their offsets."""

    def __init__(self, device: torch.device) -> None:
        self.device = device
        #: Returns the vector with a dtype, a number of elements and an offset in bytes.
        self.vector = functools.lru_cache(_MAX_VIEWS)(self._map)

    def at(self, place: Place) -> torch.Tensor:
        return self.vector(place.dtype, place.numel, place.offset)

    @abc.abstractmethod
    def _map(self, dtype: torch.dtype, numel: int, offset: int) -> torch.Tensor: ...


class DeviceHeap(VectorHeap):
    """The vectors on a GPU, for an executor in the runtime's process. An offset is an address."""

    def _map(self, dtype: torch.dtype, numel: int, offset: int) -> torch.Tensor:
        return _borrow(dtype, numel, offset, self.device)


@functools.lru_cache(1000)
def host_vector(dtype: torch.dtype, numel: int, address: int) -> torch.Tensor:
    """Returns a vector in the memory of this process, without owning it."""
    return _borrow(dtype, numel, address, torch.device("cpu"))


def _borrow(dtype: torch.dtype, numel: int, address: int, device: torch.device) -> torch.Tensor:
    result = torch.empty(0, dtype=dtype, device=device)
    if numel > 0:
        size = numel * dtype.itemsize
        result.set_(torch._C._construct_storage_from_data_pointer(address, device, size))
    vars(result)["is_borrowed"] = True
    return result


class Heap(VectorHeap):
    """The vectors in shared memory, for a forked executor. An offset is a position in the file."""

    def __init__(self, memory_fd: int, access: int = mmap.ACCESS_WRITE) -> None:
        super().__init__(torch.device("cpu"))
        self.memory_fd, self._access = memory_fd, access
        #: The mapped segments, keyed by their offsets in the file.
        self._segments: dict[int, mmap.mmap] = {}
        self._end = 0

    def _map(self, dtype: torch.dtype, numel: int, offset: int) -> torch.Tensor:
        if numel == 0:
            return torch.empty(0, dtype=dtype, device="cpu")
        # The runtime has extended the file. Map only the new part, so that old views stay valid.
        if offset >= self._end:
            size = os.fstat(self.memory_fd).st_size - self._end
            self._segments[self._end] = mmap.mmap(
                self.memory_fd, size, access=self._access, offset=self._end
            )
            self._end += size
        start = max(first for first in self._segments if first <= offset)
        segment = self._segments[start]
        result = torch.frombuffer(segment, dtype=dtype, count=numel, offset=offset - start)
        if len(addresses_of(result)) >= _LARGE_BYTES:
            linux.prefault(segment, offset - start, len(addresses_of(result)))
        return result


class ReadOnlyInput:
    """Protects a node's vectors from writes by the user's code, if possible without copying.

    A vector is mapped copy-on-write, so a write does not reach the original, and the kernel can
    report it even if it went through ``.data`` or NumPy. The page faults of such writes cost more
    than a copy. After the first write, all vectors are therefore copied instead. Small vectors are
    always copied.
    """

    def __init__(self, heap: Heap, dtype: torch.dtype, numel: int) -> None:
        self._heap, self._dtype, self._numel = heap, dtype, numel
        self._copy_on_write: Heap | None = None
        is_large = numel * torch.finfo(dtype).bits // 8 >= _LARGE_BYTES
        if is_large and linux.reports_copied_pages(heap.memory_fd):
            self._copy_on_write = Heap(heap.memory_fd, mmap.ACCESS_COPY)
        self._offset, self._shown = 0, heap.vector(dtype, 0, 0)
        self._may_be_written, self._page_faults = False, -1

    def open(self, offset: int) -> torch.Tensor:
        """Returns the values of a vector, which are valid until the next call."""
        if self._may_be_written:
            self.note_writes()
        self._offset, self._may_be_written = offset, True
        if self._copy_on_write is not None:
            try:
                self._shown = self._copy_on_write.vector(self._dtype, self._numel, offset)
                return self._shown
            except OSError:  # the system may limit private mappings
                self._copy_on_write = None
        self._shown = self._copy.copy_(self._original())
        return self._shown

    def note_writes(self) -> None:
        """Switches to copies if the open vector was written. Call it after its last use."""
        self._may_be_written = False
        if self._copy_on_write is None:
            return
        # Most steps have no page fault at all, which is much cheaper to find out.
        earlier, self._page_faults = self._page_faults, linux.page_faults()
        if self._page_faults != earlier and linux.has_copied_pages(addresses_of(self._shown)):
            self._copy_on_write = None

    def has_changed(self) -> bool:
        """Whether the user's code has changed the values that `open` returned."""
        self.note_writes()
        return self._copy_on_write is None and not have_same_memory(self._shown, self._original())

    @functools.cached_property
    def _copy(self) -> torch.Tensor:
        return torch.empty(self._numel, dtype=self._dtype, device="cpu")

    def _original(self) -> torch.Tensor:
        return self._heap.vector(self._dtype, self._numel, self._offset)


class Splitter:
    """Splits vectors of one dtype into views of the given shapes."""

    def __init__(self, shapes: Sequence[Sequence[int]]) -> None:
        scalar = torch.empty((), device="cpu")
        self._templates = templates = [scalar.expand(shape) for shape in shapes]
        #: Like `split`, for a vector that will come again.
        self.cached = cached_by_address(lambda vector: views_like(vector, templates), len(shapes))

    def split(self, vector: torch.Tensor) -> Sequence[torch.Tensor]:
        return views_like(vector, self._templates)


def cached_by_address[Views](
    split: Callable[[torch.Tensor], Views], view_count: int
) -> Callable[[torch.Tensor], Views]:
    """Caches a function that makes `view_count` views of a vector.

    The cache keeps the vectors alive, so it leaves out those that own memory on a device.
    """
    known: dict[int, Views] = {}

    def cached(vector: torch.Tensor) -> Views:
        if not (vector.is_cpu or "is_borrowed" in vars(vector)):
            return split(vector)
        if (views := known.get(vector.data_ptr())) is None:
            if len(known) * view_count > _MAX_VIEWS:
                known.popitem()  # nodes take turns, so the newest entry is reused last
            views = known[vector.data_ptr()] = split(vector)
        return views

    return cached


def views_like(vector: torch.Tensor, tensors: Sequence[torch.Tensor]) -> Sequence[torch.Tensor]:
    """Splits a vector into views with the shapes of `tensors`."""
    views: Sequence[torch.Tensor] = _unflatten_dense_tensors(vector, tensors) if tensors else ()
    return views


def copy_all(targets: Sequence[torch.Tensor], sources: Sequence[torch.Tensor]) -> None:
    """Like ``copy_`` for each pair."""
    if targets and targets[0].is_cpu and sources[0].is_cpu:
        torch._foreach_copy_(list(targets), list(sources))
    elif targets and targets[0].device == sources[0].device:
        # The fused kernel takes one pair of dtypes. PyTorch 2.10 assumes the first for all tensors.
        groups = collections.defaultdict(list)
        for target, source in zip(targets, sources):
            groups[target.dtype, source.dtype].append((target, source))
        for pairs in groups.values():
            torch._foreach_copy_([target for target, _ in pairs], [source for _, source in pairs])
    else:
        for target, source in zip(targets, sources):
            target.copy_(source)


def addresses_of(tensor: torch.Tensor) -> range:
    """Returns the memory of a dense tensor."""
    first = tensor.data_ptr()
    return range(first, first + tensor.numel() * tensor.element_size())


def have_same_memory(first: torch.Tensor, second: torch.Tensor) -> bool:
    """Whether two contiguous CPU tensors have the same bytes. Stops at the first difference."""
    left, right = addresses_of(first), addresses_of(second)
    return len(left) == len(right) and not _memcmp(left.start, right.start, len(left))
