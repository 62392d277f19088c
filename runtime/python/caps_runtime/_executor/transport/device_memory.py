"""Keeps the nodes' vectors on an accelerator between requests.

The runtime names a vector by its place in shared memory. For a model on a GPU, the values may stay
on the device instead, and cross to the host only when the runtime asks for them or the device is
full. The C++ side is runtime/bridge/resident_vectors.hpp.
"""

from __future__ import annotations

import collections
import contextlib
import math
from dataclasses import dataclass

import torch

from ..devices import release_cached_memory
from .heap import Heap, have_same_memory
from .task_wire import BeginJob, Place

#: How PyTorch and the CUDA libraries say that an allocation has failed. cuBLAS may fail to create
#: its handle, and cuDNN to find a kernel whose workspace fits.
_OUT_OF_MEMORY = (
    "out of memory",
    "ALLOC_FAILED",
    "ALLOCATION_FAILED",
    "CUBLAS_STATUS_NOT_INITIALIZED",
    "CUDNN_STATUS_NOT_INITIALIZED",
    "unable to find an engine",
)


@dataclass
class _Resident:
    place: Place
    #: Never modified, so several places may share it.
    values: torch.Tensor
    #: Whether shared memory lacks the values.
    is_dirty: bool


class DeviceMemory:
    """A write-back cache of the runtime's vectors. Each transfer is one copy from pinned memory."""

    def __init__(self, heap: Heap, device: torch.device, limit: float = math.inf) -> None:
        """`limit` is the number of bytes that may stay on the device between two jobs."""
        self.device, self._heap, self._limit = device, heap, limit
        #: By offset; the vector that was used longest ago comes first.
        self._residents: collections.OrderedDict[int, _Resident] = collections.OrderedDict()
        self._bytes_at_start, self._was_full = 0, False
        self._staging = torch.empty(0, dtype=torch.uint8, device="cpu")
        #: The last upload, as long as `_staging` has the same values.
        self._uploaded: torch.Tensor | None = None

    def begin_job(self, request: BeginJob) -> None:
        """Frees the vectors that the runtime no longer needs, and evicts those beyond the limit."""
        for offset in self._residents.keys() - request.kept:
            del self._residents[offset]
        held = sum(_bytes_of(resident.values) for resident in self._residents.values())
        while held > self._limit:
            self.fetch(offset := next(iter(self._residents)))
            held -= _bytes_of(self._residents.pop(offset).values)
        self._bytes_at_start = held
        if self._was_full:
            self._was_full = False
            release_cached_memory(self.device)
        for copy in request.copies:
            if (source := self._find(copy.source)) is not None:
                self.put(copy.target, source)
            else:
                self._heap.at(copy.target).copy_(self._heap.at(copy.source))

    def make_room(self) -> bool:
        """Lets the next job begin with half as many bytes, and with an empty allocator's cache.

        Returns False if that has been tried, and there is nothing left to evict.
        """
        may_help = self._limit > 0
        self._limit, self._uploaded, self._was_full = self._bytes_at_start // 2, None, True
        return may_help

    def get(self, place: Place) -> torch.Tensor:
        """Returns a vector on the device, which the caller must not modify."""
        if (values := self._find(place)) is not None:
            return values
        # The batches of an evaluation come with the same weights, but as separate jobs.
        source, values = self._heap.at(place), self._uploaded
        is_like = values is not None and (values.dtype, len(values)) == (source.dtype, len(source))
        if values is None or not (is_like and have_same_memory(self._staged(source), source)):
            self._uploaded = values = None
            self._uploaded = values = self._upload(source)
        self._residents[place.offset] = _Resident(place, values, is_dirty=False)
        return values

    def take(self, place: Place) -> torch.Tensor:
        """Returns a copy of a vector on the device, which the caller may modify."""
        values = self._find(place)
        return self._upload(self._heap.at(place)) if values is None else values.clone()

    def put(self, place: Place, values: torch.Tensor) -> None:
        """Writes a vector. The caller must not modify `values` afterward."""
        self._residents[place.offset] = _Resident(place, values, is_dirty=True)
        self._residents.move_to_end(place.offset)

    def fetch(self, offset: int) -> None:
        """Writes a vector's values to shared memory, unless they are there already."""
        if (resident := self._residents.get(offset)) is not None and resident.is_dirty:
            self._uploaded = None
            self._heap.at(resident.place).copy_(
                self._staged(resident.values).copy_(resident.values)
            )
            resident.is_dirty = False

    def forget(self, offset: int) -> None:
        """Call this if the vector in shared memory is newer."""
        self._residents.pop(offset, None)

    def _find(self, place: Place) -> torch.Tensor | None:
        if (resident := self._residents.get(place.offset)) is None:
            return None
        self._residents.move_to_end(place.offset)
        return resident.values

    def _upload(self, source: torch.Tensor) -> torch.Tensor:
        self._uploaded = None
        return self._staged(source).copy_(source).to(self.device)

    def _staged(self, like: torch.Tensor) -> torch.Tensor:
        """Returns pinned memory for a vector, through which a GPU copies at full speed."""
        if len(self._staging) < (size := _bytes_of(like)):
            self._staging = torch.empty(size, dtype=torch.uint8, device="cpu")
            if self.device.type == "cuda":
                with contextlib.suppress(RuntimeError):  # the system limits pinned memory
                    self._staging = self._staging.pin_memory()
        return self._staging[:size].view(like.dtype)


def is_out_of_memory(error: BaseException) -> bool:
    return isinstance(error, RuntimeError) and any(text in str(error) for text in _OUT_OF_MEMORY)


def _bytes_of(vector: torch.Tensor) -> int:
    return vector.numel() * vector.element_size()
