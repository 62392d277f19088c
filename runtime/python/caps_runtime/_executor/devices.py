"""Selects the accelerator of an executor, describes it, and reads scalars from it.

An executor is one of the Python processes that run a task or a launched program. The runtime gives
each a slot (`device_share` in models/kernels/device/device.hpp), and slot s means the visible
device s modulo their number.
"""

from __future__ import annotations

import copy
import dataclasses
import os
from collections.abc import Callable, Iterable, MutableMapping
from typing import Any

import torch

#: A number, or a tensor with one element that has yet to be read.
Scalar = float | torch.Tensor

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
#: CUDA copies up to this many bytes from ordinary host memory without waiting for the stream.
_INLINE_BYTES = 64 << 10

#: Each backend is prepared only once, so that we do not override the task's own ``set_device``.
_prepared: set[Any] = set()
_slot = 0
_report: Callable[[str, int], None] | None = None


def report_device_to(report: Callable[[str, int], None]) -> None:
    """Makes `make_current` report the model's device and the slot, for the run to print."""
    global _report
    _report = report


def prepare_devices(slot: int) -> None:
    """Selects the device that "cuda" without an index stands for. Call before the task's code.

    The selection waits for the first use of a device, so a task on the CPU takes no GPU memory.
    """
    global _slot
    _slot = slot
    # cuBLAS is deterministic only with this setting, which it reads once, at its first use.
    os.environ.setdefault("CUBLAS_WORKSPACE_CONFIG", ":4096:8")
    extension = torch._C._get_privateuse1_backend_name()
    for backend in map(_backend, ("cuda", "xpu", extension)):
        if slot and hasattr(backend, "_lazy_call") and backend not in _prepared:
            _prepared.add(backend)
            backend._lazy_call(
                lambda chosen=backend: chosen.set_device(slot % chosen.device_count())
            )


def make_current(device: torch.device) -> None:
    """Makes the model's device the current one, so that ``cuda()`` in a loss refers to it.

    The current device would be another one if the task has named a device with an index.
    """
    if device.type == "cpu":
        return
    if hasattr(backend := _backend(device.type), "set_device"):
        backend.set_device(device)
    if _report:
        _report(str(device), _slot)


def describe_device(device: torch.device) -> str:
    """Returns, for example, "NVIDIA H200, CUDA 13.0, cuDNN 9.19.0"; empty if it has no name."""
    if not hasattr(backend := _backend(device.type), "get_device_name"):
        return ""
    parts = [backend.get_device_name(device)]
    if device.type == "cuda" and torch.version.cuda:
        parts.append(f"CUDA {torch.version.cuda}")
        if torch.backends.cudnn.is_available():
            parts.append("cuDNN {}.{}.{}".format(*torch._C._cudnn.getRuntimeVersion()))
    return ", ".join(parts)


def peak_bytes(device: torch.device) -> int:
    """Returns the most memory that PyTorch has reserved on a device; 0 if it does not count."""
    read = getattr(_backend(device.type), "max_memory_reserved", None)
    return read(device) if read else 0


def count_and_free_bytes(device: torch.device) -> tuple[int, int]:
    """Returns how many such devices there are, and the free memory of this one; 0 if unknown."""
    backend: Any = _backend(device.type) if device.type != "cpu" else None
    count = backend.device_count() if hasattr(backend, "device_count") else 0
    free, total = backend.mem_get_info(device) if hasattr(backend, "mem_get_info") else (0, 0)
    share = torch.cuda.get_per_process_memory_fraction(device) if device.type == "cuda" else 1
    return count, min(free, int(total * share))


def is_out_of_memory(error: BaseException) -> bool:
    return isinstance(error, RuntimeError) and any(text in str(error) for text in _OUT_OF_MEMORY)


def wait_for(device: torch.device) -> None:
    """Waits for the device's kernels. Raises `RuntimeError` if one of them has ever failed."""
    if device.type != "cpu" and hasattr(backend := _backend(device.type), "synchronize"):
        backend.synchronize()


def read_scalars(scalars: Iterable[Scalar]) -> list[float]:
    """Like ``float`` for each, but waits for a device only once."""
    values, remote = list(scalars), {}
    for i, value in enumerate(values):
        if isinstance(value, torch.Tensor):
            if value.is_cpu:
                values[i] = value.item()
            else:
                remote[i] = value.detach()
    if remote:
        device = next(iter(remote.values())).device
        parts = [value.reshape(()).to(device, torch.float64) for value in remote.values()]
        for i, number in zip(remote, torch.stack(parts).tolist()):
            values[i] = number
    return list(map(float, values))


def to_device(batch: Any, device: torch.device) -> Any:
    """Moves the tensors in a batch, keeping the types of its containers."""
    if type(batch) is torch.Tensor and batch.is_cpu and device.type == "cuda":
        is_large = batch.layout == torch.strided and batch.nbytes > _INLINE_BYTES
        staged = torch.empty_like(batch, pin_memory=True).copy_(batch) if is_large else batch
        # The task may reuse pinned memory of its own for the next batch.
        return staged.to(device, non_blocking=is_large or not batch.is_pinned())
    if callable(getattr(batch, "to", None)):
        return batch.to(device)
    if isinstance(batch, (list, tuple)):
        return getattr(batch, "_make", type(batch))(to_device(item, device) for item in batch)
    if isinstance(batch, MutableMapping):
        batch = copy.copy(batch)
        batch.update({key: to_device(item, device) for key, item in batch.items()})
    elif dataclasses.is_dataclass(batch):
        batch = copy.copy(batch)  # `replace` would run __post_init__ again
        names = getattr(batch, "__dict__", None) or [
            field.name for field in dataclasses.fields(batch)
        ]
        for name in names:
            object.__setattr__(batch, name, to_device(getattr(batch, name), device))
    return batch


def _backend(device_type: str) -> Any:
    """Returns a module such as ``torch.cuda``, or None."""
    return getattr(torch, device_type, None)
