"""Seeding, hashes and copies, which make executors interchangeable.

Any of a task's Python processes (executors) may serve a node, so all must compute the same bits.
`digest` compares their data, and also derives seeds from values such as a node and an epoch.
"""

from __future__ import annotations

import contextlib
import copy
import ctypes
import dataclasses
import functools
import hashlib
import os
import random
from collections import UserDict
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
import torch

from ..transport.tensors import is_storable, raw_bytes

#: Every executor checks the data when it starts, so only a small dataset is read in full.
MAX_READ_SAMPLES = 2048
MAX_READ_BYTES = 32 << 20


def seed_generators(seed: int, device: torch.device | None = None) -> None:
    """Seeds the global generators of Python, NumPy and torch (for all devices by default)."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if device is not None and device.type in ("cpu", "cuda"):
        torch.default_generator.manual_seed(seed)  # much faster than torch.manual_seed
        # A process that was forked to prefetch batches cannot use the GPU.
        has_gpu = device.type == "cuda" and not torch.cuda._is_in_bad_fork()
        for generator in torch.cuda.default_generators if has_gpu else ():
            generator.manual_seed(seed)
    else:
        torch.manual_seed(seed)


def use_requested_blas_threads() -> None:
    """Makes OpenBLAS use exactly OPENBLAS_NUM_THREADS threads.

    By itself, it uses at most one per core, so its rounding would depend on the machine.
    """
    if (count := int(os.environ.get("OPENBLAS_NUM_THREADS", 1))) > 1:
        with contextlib.suppress(OSError):  # PyTorch uses another BLAS
            ctypes.CDLL("libopenblas.so.0", os.RTLD_NOLOAD).openblas_set_num_threads(count)


def digest(*values: Any) -> int:
    """Returns a 64-bit hash of the tensors, images, numbers and strings in nested containers."""
    result = hashlib.sha256()
    for chunk in _chunks(values):
        result.update(raw_bytes(chunk) if torch.is_tensor(chunk) else chunk.tobytes())
    return int.from_bytes(result.digest()[:8], "little")


@functools.lru_cache(64)
def derive_seed(*values: int | str) -> int:
    """Like `digest`, for the values of a step, which are often the same for all nodes."""
    return digest(*values)


def content_size(value: Any) -> int:
    """Returns the number of bytes that `digest` hashes."""
    return sum(
        chunk.numel() * chunk.element_size() if torch.is_tensor(chunk) else chunk.nbytes
        for chunk in _chunks(value)
    )


def is_number_list(value: Any) -> bool:
    return type(value) is list and set(map(type, value)) <= {int, float, bool}


def copy_samples(value: Any) -> Any:
    """Copies arrays and plain containers; ``deepcopy`` would copy all the storage of a view."""
    if torch.is_tensor(value):
        return value.clone()
    if isinstance(value, np.ndarray) or is_number_list(value):
        return copy.copy(value)
    if type(value) in (list, tuple) or hasattr(type(value), "_make"):
        return getattr(value, "_make", type(value))(map(copy_samples, value))
    if isinstance(value, (dict, UserDict)):
        value = copy.copy(value)
        for key, item in list(value.items()):
            value[key] = copy_samples(item)
    return value


def _chunks(value: Any) -> Iterator[memoryview | np.ndarray | torch.Tensor]:
    if is_storable(value):
        yield value
    elif isinstance(value, (str, bytes, int, float, range)) or is_number_list(value):
        yield memoryview(f"{value},".encode(errors="replace"))
    elif isinstance(value, (list, tuple, Mapping)):
        for item in value.items() if isinstance(value, Mapping) else value:
            yield from _chunks(item)
    elif hasattr(value, "__array_interface__") and not np.asarray(value).dtype.hasobject:
        yield np.asarray(value)
    elif dataclasses.is_dataclass(type(value)):
        yield from _chunks(
            [getattr(value, field.name, None) for field in dataclasses.fields(value)]
        )
