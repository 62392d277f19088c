"""Runs a user's `Compressor`, and converts the parts of its result to bytes and back.

A part is one named tensor or number. The other end is
runtime/bridge/protocols/python_compressor.cpp.

A compressed vector travels as bytes. Each part is the length of its name, the index of its dtype
and its number of dimensions (one byte each), its extents (four bytes each), its name and its data.
actors/node/messaging/message_projection.cpp reads this format too.
"""

from __future__ import annotations

import math
import struct
from collections.abc import Mapping
from typing import Any

import torch

from ..errors import ProtocolError
from ..transport import protocol_wire as wire
from ..transport.tensors import DTYPES
from .node_link import NodeLink, as_tensor

_DTYPES = list(DTYPES.values())


class Input:
    """The argument of `Codec`: a vector or its compressed bytes, and its length and dtype."""

    def __init__(self, link: NodeLink, vector: wire.CompressorInput) -> None:
        self.tensor: torch.Tensor = link.get("the compressor's input")
        self.numel, self.dtype = vector.numel, vector.dtype


class Codec:
    """Converts between vectors and bytes with a user's `Compressor`."""

    def __init__(self, compressor: Any) -> None:
        self._compressor = compressor

    def compress(self, vector: Input) -> dict[str, torch.Tensor]:
        return {"result": pack(self._compressor.compress(vector.tensor))}

    def decompress(self, packed: Input) -> dict[str, torch.Tensor]:
        result = self._compressor.decompress(unpack(packed.tensor), packed.numel)
        if not torch.is_tensor(result) or result.shape != (packed.numel,):
            found = list(result.shape) if torch.is_tensor(result) else type(result).__name__
            raise ProtocolError(f"it must return a tensor of shape [{packed.numel}], not {found}")
        return {"result": result.to(packed.dtype)}


def pack(parts: Mapping[str, Any]) -> torch.Tensor:
    """Returns the bytes of named tensors and numbers, as uint8."""
    if not isinstance(parts, Mapping) or not parts:
        found = "an empty one" if isinstance(parts, Mapping) else type(parts).__name__
        raise ProtocolError(f"it must return a dict of tensors and numbers, not {found}")
    pieces = []
    for name, value in parts.items():
        tensor = as_tensor(name, value)
        text = name.encode()
        if len(text) > 255:
            raise ProtocolError(f"the name of the part '{name}' is longer than 255 bytes")
        header = struct.pack(
            f"<3B{tensor.dim()}I",
            len(text),
            _DTYPES.index(tensor.dtype),
            tensor.dim(),
            *tensor.shape,
        )
        pieces.append(torch.tensor(list(header + text), dtype=torch.uint8))
        if tensor.numel() > 0:
            flat = tensor.cpu().reshape(-1).clone(memory_format=torch.contiguous_format)
            pieces.append(flat.view(torch.uint8))
    return torch.cat(pieces)


def unpack(packed: torch.Tensor) -> dict[str, Any]:
    """The inverse of `pack`, for untrusted bytes."""
    rest = memoryview(packed.numpy())

    def take(count: int) -> bytearray:
        nonlocal rest
        if count > len(rest):
            raise ProtocolError("a compressed vector is truncated")
        taken, rest = rest[:count], rest[count:]
        return bytearray(taken)

    parts = {}
    while rest:
        length, index, dimensions = take(3)
        if index >= len(_DTYPES):
            raise ProtocolError("a compressed vector has an unknown dtype")
        shape = struct.unpack(f"<{dimensions}I", take(4 * dimensions))
        name, dtype = take(length).decode(), _DTYPES[index]
        data = take(math.prod(shape) * torch._utils._element_size(dtype))
        tensor = torch.frombuffer(data, dtype=dtype) if data else torch.empty(0, dtype=dtype)
        parts[name] = tensor.reshape(shape) if shape else tensor.item()
    return parts
