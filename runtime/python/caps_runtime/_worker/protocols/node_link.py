"""Gives a protocol's method access to its node; the other end is `method_call` in the program."""

from __future__ import annotations

import json
import numbers
import os
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
import torch

from ..errors import ProtocolError
from ..transport.arena import Arena
from ..transport.channel import Channel
from ..transport.tensors import DTYPE_NAMES, DTYPES, decode, encode, is_storable

_ALIGNMENT = 64


class NodeLink:
    """Reads and writes a node's values during one call of a method.

    The program copies a value to the arena when it is first read. It finds changes in place by
    comparing that copy, before each request that could observe them.
    """

    def __init__(self, channel: Channel, arena: Arena, free: int, lent: dict[str, list]) -> None:
        self._channel, self._arena = channel, arena
        #: The offset of the arena's unused part.
        self._free = free
        #: The places of values that the program sent in advance, until the first `call`.
        self._lent: dict[str, list] | None = lent
        #: The labels that were read until then.
        self._first_reads: list[str] = []
        #: The values that were read since the node last changed, by label.
        self._current: dict[str, Any] = {}
        #: The arena offsets of the program's tensors, by address. Views keep addresses unique.
        self._offsets: dict[int, int] = {}
        self._views: list[torch.Tensor] = []
        #: The tensors that were read, by address, with their labels.
        self._read: dict[int, list[tuple[torch.Tensor, str]]] = {}
        #: Other tensors that were assigned to the node, with their versions and labels.
        self._assigned: list[tuple[torch.Tensor, int, str]] = []

    def get(self, label: str) -> Any:
        if label not in self._current:
            if self._lent is not None:
                self._first_reads.append(label)
            if self._lent and label in self._lent:
                value = self._view(*self._lent[label])
            else:
                value = self._request({"request": "get", "label": label})
            if isinstance(value, torch.Tensor):
                self._read.setdefault(value.data_ptr(), []).append((value, label))
            self._current[label] = value
        return self._current[label]

    def set(self, label: str, value: Any) -> None:
        self.call("set", {label: value})
        if torch.is_tensor(value) and value.data_ptr() not in self._read and value.dim() > 0:
            version = 0 if value.is_inference() else value._version
            self._assigned = [x for x in self._assigned if x[2] != label]
            self._assigned.append((value, version, label))

    def call(self, function: str, values: Any = None, **arguments: Any) -> Any:
        """Calls a function of the node with named tensors and numbers, and JSON arguments."""
        request = self._pack(function, {} if values is None else values)
        self._current.clear()
        self._lent = None
        return self._request({**request, **arguments})

    def finish(self, result: Mapping[str, Any]) -> dict[str, Any]:
        """Returns the reply that ends the call."""
        for tensor, version, label in self._assigned:
            if not tensor.is_inference() and tensor._version != version:
                raise ProtocolError(
                    f"a tensor was modified in place after it was assigned to {label}, which "
                    f"stores a copy; modify {label} itself, or compute a new tensor"
                )
        return {**self._pack("return", result), "first_reads": self._first_reads}

    def _request(self, fields: dict[str, Any]) -> Any:
        self._channel.send(encode({"fields": json.dumps(fields)}, {}))
        if not (content := self._channel.receive()):
            os._exit(0)  # the program has ended
        reply = json.loads(decode(content)[0]["fields"])
        self._free = reply["free"]
        if "error" in reply:
            raise ProtocolError(reply["error"])
        return self._view(*reply["tensor"]) if "tensor" in reply else reply["value"]

    def _view(self, dtype: str, shape: Sequence[int], offset: int) -> torch.Tensor | float:
        tensor = self._arena.view(DTYPES[dtype], shape, offset)
        if not shape:
            return tensor.item()
        self._offsets[tensor.data_ptr()] = offset
        self._views.append(tensor.data)
        return tensor

    def _pack(self, request: str, values: Any) -> dict[str, Any]:
        """Copies values to the unused part of the arena, unless they are in the arena."""
        self._check_storage()
        if not isinstance(values, Mapping):
            raise ProtocolError(f"a message must be a dict, not {type(values).__name__}")
        # Reading a field of a `Message` may advance `_free`.
        tensors = {name: as_tensor(name, x) for name, x in values.items()}
        packed, free = [], self._free
        for name, x in tensors.items():
            offset = self._offsets.get(x.data_ptr()) if x.is_contiguous() else None
            if offset is None:
                offset = free
                self._arena.view(x.dtype, x.shape, offset).copy_(x)
                free += -(-x.numel() * x.element_size() // _ALIGNMENT) * _ALIGNMENT
            packed.append([name, DTYPE_NAMES[x.dtype], x.shape, offset])
        return {"request": request, "values": packed}

    def _check_storage(self) -> None:
        for address, tensors in self._read.items():
            for tensor, label in tensors:
                if tensor.data_ptr() != address:
                    raise ProtocolError(
                        f"the storage of {label} was replaced, as by .data = x or set_(x), which "
                        f"does not change the node; write {label} = x"
                    )


def as_tensor(name: Any, value: Any) -> torch.Tensor:
    if not isinstance(name, str):
        raise ProtocolError(f"the names of message fields must be strings, not {name!r}")
    if is_storable(value):
        return value.detach() if value.requires_grad else value
    if isinstance(value, numbers.Real):
        return torch.tensor(float(value), dtype=torch.float64, device="cpu")
    if isinstance(value, np.ndarray):
        return as_tensor(name, torch.from_numpy(value.copy()))
    kind = f"a {value.layout} {value.dtype}" if torch.is_tensor(value) else type(value).__name__
    raise ProtocolError(f"'{name}' must be a dense real tensor or a number, not {kind}")
