"""Gives a protocol's method access to its node; the other end is `method_call` in the runtime.

A node's values live in the runtime. Requests travel over a socket, and tensors through the arena, a
file of shared memory. A place is the dtype, shape and offset of a tensor in the arena.
"""

from __future__ import annotations

import numbers
from collections.abc import Mapping
from typing import Any, cast

import numpy as np
import torch

from ..errors import ProtocolError
from ..transport import protocol_wire as wire
from ..transport.arena import NUMBER_DTYPES, Arena
from ..transport.channel import Channel
from ..transport.tensors import is_storable

_ALIGNMENT = 64
#: The built-in types come first, because testing for an abstract class is slow.
_NUMBERS = (float, int, np.bool_, numbers.Real)


class NodeLink:
    """Reads and writes a node's values during one call of a method.

    A value is named by a label, such as "node.weights". The runtime copies it to the shared arena
    when the method first reads it. To detect changes in place, the runtime compares that copy with
    the original before each operation and at the end of the call.
    """

    def __init__(self, channel: Channel, arena: Arena, request: wire.CallMethod) -> None:
        self._channel, self._arena = channel, arena
        #: The offset of the arena's unused part.
        self._free = request.free
        #: The places of values that the runtime sent in advance, until the next `call`.
        self._prefetched = request.prefetched
        #: The labels that were read before the first `call`, and after each. From these, the
        #: runtime predicts which values to send in advance next time.
        self._reads: list[list[str]] = [[]]
        #: The values that were read since the node last changed, by label.
        self._current: dict[str, Any] = {}
        #: The arena offsets of the runtime's tensors, by address.
        self._offsets: dict[int, int] = {}
        #: The tensors that were read, by address, with their labels.
        self._read: dict[int, list[tuple[torch.Tensor, str]]] = {}
        #: The method's own tensors that it has assigned to the node, with their versions and
        #: labels.
        self._assigned: list[tuple[torch.Tensor, int, str]] = []

    def get(self, label: str) -> Any:
        if label not in self._current:
            place = self._prefetched.get(label)
            if place is None:
                place = cast(wire.Place, self._request(wire.GetValue(label, self._free)))
            value = self._view(place)
            self._reads[-1].append(label)
            if isinstance(value, torch.Tensor):
                self._read.setdefault(value.data_ptr(), []).append((value, label))
            self._current[label] = value
        return self._current[label]

    def set(self, label: str, value: Any) -> None:
        self.call(wire.SetValue(label, self._put_exact(label, value)))
        # The node has stored a copy, so `finish` reports a later change of the original.
        if torch.is_tensor(value) and value.data_ptr() not in self._read and value.dim() > 0:
            version = 0 if value.is_inference() else value._version
            self._assigned = [entry for entry in self._assigned if entry[2] != label]
            self._assigned.append((value, version, label))

    def put(self, name: str, value: Any) -> wire.Place:
        """Copies an operand of the next `call` to the arena, unless it is already there.

        Any number becomes a float, because the operation computes with it, as a mean does. `name`
        identifies the value in error messages.
        """
        return self._put_exact(name, float(value) if isinstance(value, _NUMBERS) else value)

    def put_all(self, values: Any, what: str = "a message") -> list[wire.NamedPlace]:
        """Like `put`, for a dictionary of tensors and numbers. Numbers keep their types."""
        if not isinstance(values, (dict, Mapping)):
            raise ProtocolError(f"{what} must be a dict, not {type(values).__name__}")
        return [wire.NamedPlace(key, self._put_exact(key, value)) for key, value in values.items()]

    def _put_exact(self, name: str, value: Any) -> wire.Place:
        if isinstance(name, str) and (number := as_number(name, value)) is not None:
            return self._arena.write_number(number, self._allocate(8))
        tensor = as_tensor(name, value)
        if tensor.is_contiguous() and (offset := self._offsets.get(tensor.data_ptr())) is not None:
            return wire.Place(tensor.dtype, list(tensor.shape), offset)
        size = tensor.numel() * tensor.element_size()
        place = wire.Place(tensor.dtype, list(tensor.shape), self._allocate(size))
        self._arena.view(place).copy_(tensor)
        return place

    def call[Result](self, operation: wire.Operation[Result]) -> Result:
        """Has the node perform an operation. Raises `ProtocolError` if it refuses."""
        self._check_storage()
        # The operation may change any value of the node.
        self._current.clear()
        self._prefetched.clear()
        self._reads.append([])
        return cast(Result, self._request(operation))

    def fetch(self, operation: wire.Operation[wire.Place]) -> Any:
        """Like `call`, but returns a tensor, or a number for one without dimensions."""
        return self._view(self.call(operation))

    def finish(self, result: Mapping[str, Any]) -> wire.Returned:
        """Returns the reply that ends the call."""
        for tensor, version, label in self._assigned:
            if not tensor.is_inference() and tensor._version != version:
                raise ProtocolError(
                    f"a tensor was modified in place after it was assigned to {label}, which "
                    f"stores a copy; modify {label} itself, or compute a new tensor"
                )
        self._check_storage()
        return wire.Returned(self.put_all(result), self._reads)

    def _request(self, operation: object) -> object:
        self._channel.send(operation)
        answer = self._channel.receive(wire.Answer)
        self._free = answer.free
        self._prefetched.update(answer.prefetched)
        if isinstance(answer.outcome, wire.Refusal):
            raise ProtocolError(answer.outcome.text)
        return answer.outcome

    def _view(self, place: wire.Place) -> torch.Tensor | float:
        if not place.shape:
            return self._arena.read_number(place)
        tensor = self._arena.view(place)
        self._offsets[tensor.data_ptr()] = place.offset
        return tensor

    def _allocate(self, size: int) -> int:
        offset = self._free
        self._free += (size // _ALIGNMENT + 1) * _ALIGNMENT
        return offset

    def _check_storage(self) -> None:
        for address, tensors in self._read.items():
            for tensor, label in tensors:
                if tensor.data_ptr() != address:
                    raise ProtocolError(
                        f"the storage of {label} was replaced, as by .data = x or set_(x), which "
                        f"does not change the node; write {label} = x"
                    )


def as_number(name: str, value: Any) -> bool | int | float | None:
    """Returns a number of Python or NumPy as a bool, int or float, and None for any other value."""
    if not isinstance(value, _NUMBERS):
        return None
    if isinstance(value, (bool, np.bool_)):
        return bool(value)
    if isinstance(value, float) or not isinstance(value, numbers.Integral):
        return float(value)
    if not -(2**63) <= int(value) < 2**63:
        raise ProtocolError(
            f"the integer '{name}' does not fit into int64; keep it from -2**63 to 2**63 - 1, as "
            "with x % 2**63 for a seed, or use a float"
        )
    return int(value)


def as_tensor(name: Any, value: Any) -> torch.Tensor:
    if not isinstance(name, str):
        raise ProtocolError(f"the names of message fields must be strings, not {name!r}")
    if is_storable(value):
        return value.detach() if value.requires_grad else value
    if (number := as_number(name, value)) is not None:
        return torch.tensor(number, dtype=NUMBER_DTYPES[type(number)], device="cpu")
    if isinstance(value, np.ndarray):
        return as_tensor(name, torch.from_numpy(value.copy()))
    kind = f"a {value.layout} {value.dtype}" if torch.is_tensor(value) else type(value).__name__
    raise ProtocolError(f"'{name}' must be a dense real tensor or a number, not {kind}")
