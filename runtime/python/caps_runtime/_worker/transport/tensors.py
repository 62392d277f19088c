"""The safetensors format, without a dependency on its package."""

from __future__ import annotations

import functools
import json
from types import SimpleNamespace
from typing import Any

import numpy as np
import torch

from .wire import encode_header

Tensors = dict[str, torch.Tensor]
#: JSON fields, and attached tensors or float64 arrays.
Reply = tuple[dict[str, Any], dict[str, Any]]

DTYPES = {
    "F64": torch.float64,
    "F32": torch.float32,
    "F16": torch.float16,
    "BF16": torch.bfloat16,
    "I64": torch.int64,
    "I32": torch.int32,
    "I16": torch.int16,
    "I8": torch.int8,
    "U8": torch.uint8,
    "BOOL": torch.bool,
}
DTYPE_NAMES = {dtype: name for name, dtype in DTYPES.items()}


def is_storable(value: Any) -> bool:
    """Whether `value` is a dense tensor with a dtype of the format."""
    return torch.is_tensor(value) and value.layout == torch.strided and value.dtype in DTYPE_NAMES


def aligned(tensor: torch.Tensor) -> torch.Tensor:
    """Returns the values aligned like a new tensor, because BLAS may round by alignment."""
    return tensor.clone() if tensor.data_ptr() % 64 else tensor


def as_array(tensor: torch.Tensor) -> np.ndarray:
    """Returns a NumPy view of a CPU tensor's bits, valid until the tensor is resized.

    ``Tensor.numpy`` would make every later ``resize_`` in the user's code fail.
    """
    data = tensor.data.view(torch.int16) if tensor.dtype == torch.bfloat16 else tensor.data
    if type(data) is not torch.Tensor or not data.is_cpu or not data.data_ptr():
        return data.numpy()
    dtype = _numpy_dtype(data.dtype)
    interface = {
        "version": 3,
        "data": (data.data_ptr(), False),
        "typestr": dtype.str,
        "shape": tuple(data.shape),
        "strides": tuple(x * dtype.itemsize for x in data.stride()),
    }
    return np.asarray(SimpleNamespace(__array_interface__=interface, owner=data))


@functools.cache
def _numpy_dtype(dtype: torch.dtype) -> np.dtype:
    return torch.empty(0, dtype=dtype, device="cpu").numpy().dtype


def raw_bytes(tensor: torch.Tensor) -> np.ndarray:
    """Returns the elements in row-major order as a uint8 vector."""
    return as_array(tensor.cpu()).ravel().view(np.uint8)


def have_same_bits(a: torch.Tensor, b: torch.Tensor) -> bool:
    return np.array_equal(raw_bytes(a), raw_bytes(b))


def encode(metadata: dict[str, str], tensors: dict[str, Any]) -> list[bytes | memoryview]:
    """Returns the consecutive parts of a file. A few numbers are cheaper as a float64 array."""
    header: dict[str, Any] = {"__metadata__": metadata}
    parts, offset = [], 0
    for name, tensor in tensors.items():
        if isinstance(tensor, np.ndarray):
            dtype, content = "F64", tensor.astype(np.float64, copy=False).tobytes()
        else:
            dtype, content = DTYPE_NAMES[tensor.dtype], raw_bytes(tensor).data
        parts.append(content)
        end = offset + len(content)
        header[name] = {"dtype": dtype, "shape": tensor.shape, "data_offsets": [offset, end]}
        offset = end
    return [encode_header(header), *parts]


def decode(content: bytearray) -> tuple[dict[str, str], Tensors]:
    """Returns the metadata and tensors of a file that the program has validated."""
    start = 8 + int.from_bytes(content[:8], "little")
    header = json.loads(content[8:start].decode())
    metadata = header.pop("__metadata__", {})
    tensors = {}
    for name, entry in header.items():
        tensors[name] = torch.empty(entry["shape"], dtype=DTYPES[entry["dtype"]], device="cpu")
        data = np.frombuffer(content, np.uint8)[start:]
        raw_bytes(tensors[name])[:] = data[slice(*entry["data_offsets"])]
    return metadata, tensors


class RequestHandler:
    """Calls a request's method with the attached tensors, and the fields as keyword arguments."""

    def handle(self, request: bytearray) -> list[bytes | memoryview]:
        metadata, tensors = decode(request)
        fields, tensors = self.dispatch(metadata["method"], tensors, json.loads(metadata["fields"]))
        return encode({"fields": json.dumps(fields)}, tensors)

    def dispatch(self, method: str, tensors: Tensors, fields: dict[str, Any]) -> Reply:
        return getattr(self, method)(tensors, **fields)
