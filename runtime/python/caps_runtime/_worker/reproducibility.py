"""Seeds and digests, which make workers interchangeable."""

from __future__ import annotations

import hashlib
import os
import random
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
import torch

from .tensors import is_storable, raw_bytes


def seed_generators(seed: int, device: torch.device | None = None) -> None:
    """Seeds the global generators of Python, NumPy and torch (for all devices by default)."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if device is not None and device.type == "cpu":
        torch.default_generator.manual_seed(seed)  # much faster than torch.manual_seed
    else:
        torch.manual_seed(seed)


def use_deterministic_kernels(device: torch.device) -> None:
    # The optimizing executor changes a scripted function's rounding after a few calls.
    torch._C._set_graph_executor_optimize(False)
    if device.type != "cpu":
        os.environ.setdefault("CUBLAS_WORKSPACE_CONFIG", ":4096:8")
        torch.use_deterministic_algorithms(True, warn_only=True)


def digest(*values: Any) -> int:
    """Returns a 64-bit hash of the tensors, images, numbers and strings in nested containers."""
    result = hashlib.sha256()
    for chunk in _chunks(values):
        result.update(chunk)
    return int.from_bytes(result.digest()[:8], "little")


def _chunks(value: Any) -> Iterator[bytes | np.ndarray]:
    if is_storable(value):
        yield raw_bytes(value)
    elif isinstance(value, (str, bytes, int, float)):
        yield f"{value},".encode(errors="replace")
    elif isinstance(value, (list, tuple, Mapping)):
        for item in value.items() if isinstance(value, Mapping) else value:
            yield from _chunks(item)
    elif hasattr(value, "__array_interface__") and not np.asarray(value).dtype.hasobject:
        yield np.asarray(value).tobytes()
