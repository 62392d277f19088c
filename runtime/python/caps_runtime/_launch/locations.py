"""Tracks whether tensors are on the emulated GPU or on the host.

With `--emulate-cuda`, all tensors are really on the CPU. But programs rely on `.cuda()` and
`.cpu()` returning a copy exactly if the device changes, so the emulation must know each tensor's
device.
"""

from __future__ import annotations

import inspect
import threading
import weakref
from collections.abc import Callable, Sequence
from typing import Any

import torch
from torch import Tensor
from torch.multiprocessing.reductions import StorageWeakRef

from .callers import source_line

_is_cpu = inspect.getattr_static(Tensor, "is_cpu").__get__


class _DefaultDevices(threading.local):
    """Whether a thread's default devices are the GPU. As in PyTorch, each thread has its own."""

    def __init__(self) -> None:
        #: First that of `torch.set_default_device` (None if unset), then one for each enclosing
        #: `with torch.device(...)`.
        self.stack: list[bool | None] = [None]


class Locations:
    """Remembers which storages were created on, or moved to, the GPU or the host.

    A location is True for the GPU, False for the host, or None if it is unknown. Only common
    operators are patched to pass a location on to their result. A transfer copies a tensor whose
    location is unknown.
    """

    def __init__(self, warn: Callable[[str], None]) -> None:
        self._warn = warn
        self.default_devices = _DefaultDevices()
        #: Set by `torch.set_default_tensor_type`, for all threads.
        self.is_default_type_on_gpu = False
        #: Keyed by the address of a storage. The weak reference keeps that address from being
        #: reused.
        self._known: dict[int, tuple[StorageWeakRef, bool]] = {}
        self._size_max = 1024

    @property
    def is_gpu_default(self) -> bool:
        """Whether a tensor that this thread creates without a `device` is on the GPU."""
        innermost = self.default_devices.stack[-1]
        return self.is_default_type_on_gpu if innermost is None else innermost

    def is_on_gpu(self, tensor: Any) -> bool | None:
        storage = _storage(tensor)
        return None if storage is None else self._known.get(storage._cdata, (None, None))[1]

    def of_result(self, arguments: Sequence[Any]) -> bool | None:
        """Returns the location of an operator's result, given the operator's arguments.

        One operand on the GPU is enough, because CUDA operators accept scalars from the host.
        """
        operands = arguments[0] if arguments and type(arguments[0]) in (list, tuple) else arguments
        if not any(isinstance(operand, Tensor) for operand in operands[:2]):
            return self.is_gpu_default
        known = {self.is_on_gpu(operand) for operand in operands if isinstance(operand, Tensor)}
        if True in known:
            return True
        return None if None in known else False

    def mark(self, tensor: Any, is_on_gpu: bool | None) -> Any:
        """Records the location of a tensor's storage, unless it is None. Returns the tensor."""
        if is_on_gpu is not None and (storage := _storage(tensor)) is not None:
            self._known[storage._cdata] = StorageWeakRef(storage), is_on_gpu
            # Drop freed storages only when the table has doubled, so that marking stays cheap.
            if len(self._known) > self._size_max:
                self._known = {
                    address: entry
                    for address, entry in list(self._known.items())
                    if not entry[0].expired()
                }
                self._size_max = 1024 + 2 * len(self._known)
        return tensor

    def transfer(self, tensor: Tensor, to_gpu: bool) -> Tensor:
        """Returns the tensor on the GPU or the host: a copy, unless it is already there."""
        location = self.is_on_gpu(tensor)
        # A parameter of unknown location is not copied, because an optimizer accepts only leaf
        # tensors.
        stays = location is None and to_gpu and tensor.is_leaf and tensor.requires_grad
        if stays or location == to_gpu or _storage(tensor) is None:
            return tensor
        result = self.mark(tensor.clone(), to_gpu)
        if location is None and to_gpu and tensor.element_size() > 1:  # 8-bit floats have no sum
            self._watch_copy(tensor, result)
        return result

    def place(self, result: Tensor, source: Tensor, to_gpu: bool) -> Tensor:
        """Transfers the result of a conversion, which may already be a copy of its source."""
        return self.transfer(result, to_gpu) if result is source else self.mark(result, to_gpu)

    def _watch_copy(self, source: Tensor, result: Tensor) -> None:
        """Warns later if copying a tensor of unknown location may have changed the results.

        If the source was already on the GPU, real CUDA would have returned the same tensor. The
        difference matters only if the program modifies the copy while it still has the source.
        """
        storage, values, line = StorageWeakRef(_storage(source)), result.detach(), source_line()
        before = _checksum(values)

        def check() -> None:
            if not storage.expired() and _checksum(values) != before:
                self._warn(
                    f"{line}: a transfer copied a tensor of unknown location; if that was already "
                    "on the GPU, it has missed the later changes to the copy"
                )

        weakref.finalize(result, check)


def _storage(tensor: Any) -> Any:
    if type(tensor) not in (Tensor, torch.nn.Parameter) or not _is_cpu(tensor):
        return None
    try:
        return tensor.untyped_storage()
    except (RuntimeError, NotImplementedError):  # sparse, or within a function transform
        return None


def _checksum(tensor: Tensor) -> str:
    """Returns the sum of the elements as text, so that NaN compares equal to itself."""
    return repr(tensor.sum().item())
