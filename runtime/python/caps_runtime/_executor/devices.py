"""Selects the accelerator of an executor, and reads scalars from it.

An executor is one of the Python processes that run a task. Executor i takes device i modulo the
number of devices, so the executors of a host spread over its GPUs.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import Any

import torch

#: Each backend is prepared only once, so that we do not override the task's own ``set_device``.
_prepared: set[Any] = set()


def prepare_devices(executor_index: int) -> None:
    """Selects the device that "cuda" without an index stands for. Call before the task's code.

    The selection waits for the first use of a device, so a task on the CPU takes no GPU memory.
    """
    # cuBLAS is deterministic only with this setting, which it reads once, at its first use.
    os.environ.setdefault("CUBLAS_WORKSPACE_CONFIG", ":4096:8")
    extension = getattr(torch._C, "_get_privateuse1_backend_name", str)()
    for backend in map(_backend, ("cuda", "xpu", extension)):
        if executor_index and hasattr(backend, "_lazy_call") and backend not in _prepared:
            _prepared.add(backend)
            backend._lazy_call(
                lambda chosen=backend: chosen.set_device(executor_index % chosen.device_count())
            )


def make_current(device: torch.device) -> None:
    """Makes the model's device the current one, so that ``cuda()`` in a loss refers to it.

    The current device would be another one if the task has named a device with an index.
    """
    if device.type != "cpu" and hasattr(backend := _backend(device.type), "set_device"):
        backend.set_device(device)


def read_scalars(scalars: Iterable[torch.Tensor]) -> list[Any]:
    """Like ``item`` for each, but waits for a device only once."""
    values = list(scalars)
    if len({value.device for value in values}) == 1:
        return torch.stack(values).tolist()
    return [value.item() for value in values]


def _backend(device_type: str) -> Any:
    """Returns a module such as ``torch.cuda``, or None."""
    return getattr(torch, device_type, None)
