"""Keeps the flags and numbers of all modules per node, whether or not a dry run changes them.

A task may freeze a layer, call ``eval()`` or change a coefficient at any step. An executor has one
model for all nodes, so these values travel with each request, at the end of the node's buffers.
"""

from __future__ import annotations

import functools
import itertools
import numbers
import operator
import struct
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import numpy as np
import torch

from ..errors import CorruptModelError, TaskError
from ..names import plain_name
from ..user_code.hidden_state import MISSING
from .objective import describe_value
from .slots import Slot

#: Each element of the vector holds three bytes as an integer, which float32 represents exactly.
_PLACE_VALUES = np.array([1, 1 << 8, 1 << 16])
#: A value is encoded as one of these tags. Unless it began as a bool, eight bytes follow.
_INITIAL, _FALSE, _TRUE, _NONE, _INTEGER, _FLOAT = range(6)
_NUMBER_BYTES = 8

_training, _requires_grad = operator.attrgetter("training"), operator.attrgetter("requires_grad")


class Attributes:
    """Each module's ``training`` and scalar attributes, and each parameter's ``requires_grad``.

    Attributes:
        names: The names of these values, such as "norm.training" or "dropout.p".
        numel: The elements that encode them. They are zero while all values are the initial ones.
    """

    def __init__(
        self,
        model: torch.nn.Module,
        trainable: Sequence[Slot],
        excludes: Callable[[str], bool] = lambda _: False,
        are_fixed: bool = False,
    ) -> None:
        """If they `are_fixed`, as differential privacy requires, `store` refuses any change."""
        modules = dict(model.named_modules())
        scalars = {name: entry for name, *entry in _scalars(modules) if not excludes(name)}
        self.names = [
            *(plain_name(f"{name}.training").lstrip(".") for name in modules),
            *(f"{slot.name}.requires_grad" for slot in trainable),
            *scalars,
        ]
        self._modules = list(modules.values())
        self._parameters = [slot.value for slot in trainable]
        self._tables = [table for table, _ in scalars.values()]
        self._keys = [key for _, key in scalars.values()]
        self.initial = self._loaded = self.values()
        self._sizes = [1 if type(value) is bool else 1 + _NUMBER_BYTES for value in self.initial]
        self.numel = 0 if are_fixed else -(-sum(self._sizes) // len(_PLACE_VALUES))
        self._decode = functools.lru_cache(64)(self._decode_uncached)
        #: The encoding of `_loaded`.
        self._encoded = np.zeros(self.numel)
        self._initially = self.initial, self._encoded

    def flags(self) -> list[bool]:
        """Returns the first of the `values`: ``training`` and ``requires_grad``."""
        return [*map(_training, self._modules), *map(_requires_grad, self._parameters)]

    def values(self) -> list[Any]:
        """Returns the model's current values, in the order of `names`."""
        return [
            *map(_training, self._modules),
            *map(_requires_grad, self._parameters),
            # PyTorch moves an attribute to another table when it becomes a module or parameter.
            *map(dict.get, self._tables, self._keys, itertools.repeat(MISSING)),
        ]

    def numbers(self) -> dict[str, Any]:
        """Returns the current values by name, except those that have become, say, a tensor."""
        return {name: value for name, value in zip(self.names, self.values()) if _is_scalar(value)}

    def assign(self, values: Sequence[Any]) -> None:
        flags = len(self._modules) + len(self._parameters)
        for i in _differing(values, self.values()):
            if i < len(self._modules):
                self._modules[i].training = values[i]
            elif i < flags:
                self._parameters[i - len(self._modules)].requires_grad = values[i]
            elif values[i] is MISSING:
                del self._tables[i - flags][self._keys[i - flags]]
            else:
                self._tables[i - flags][self._keys[i - flags]] = values[i]

    def changed_since(self, earlier: Sequence[Any]) -> list[str]:
        """Names the values that differ from an earlier result of `values`."""
        return [self.names[i] for i in _differing(earlier, self.values())]

    def reset(self) -> None:
        self._loaded, self._encoded = self._initially
        self.assign(self.initial)

    def load(self, encoded: np.ndarray) -> None:
        self._loaded, self._encoded = self._decode(encoded.tobytes(), encoded.dtype)
        self.assign(self._loaded)

    def store(self, encoded: np.ndarray) -> None:
        self.round()
        encoded[:] = self._encoded

    def are_changed(self) -> bool:
        """Whether the values that were last loaded or stored differ from the initial ones."""
        return bool(self._encoded.any())

    def round(self) -> None:
        """Gives the model the values that `store` and `load` would, such as floats for NumPy's.

        Raises `TaskError` if a value cannot be encoded.
        """
        values = self.values()
        if not all(map(operator.is_, values, self._loaded)):
            data = b"".join(map(self._encode, itertools.count(), values))
            data = data.ljust(len(_PLACE_VALUES) * self.numel, b"\0")
            parts = np.frombuffer(data, np.uint8, len(_PLACE_VALUES) * self.numel)
            self.load(parts.reshape(-1, len(_PLACE_VALUES)) @ _PLACE_VALUES)

    def release(self, module: torch.nn.Module) -> None:
        """Leaves those numbers of a module to the executor that the current step has changed."""
        flags = len(self._modules) + len(self._parameters)
        for i in list(_differing(self._loaded, self.values())):
            if i >= flags and self._tables[i - flags] is vars(module):
                self._tables[i - flags] = {self._keys[i - flags]: self._loaded[i]}

    def _encode(self, index: int, value: Any) -> bytes:
        name, initial, size = self.names[index], self.initial[index], self._sizes[index]
        if value is initial or (type(value) is type(initial) and value == initial):
            return bytes(size)
        if not self.numel:
            raise CorruptModelError(
                f"the model changed '{name}', which may depend on the data and would be released "
                "without noise; keep it constant, or remove [privacy]. A run of schema 9 cannot "
                "keep such a change either; start a new one with model.init_from"
            )
        if value is None or isinstance(value, (bool, np.bool_)):
            return bytes([_NONE if value is None else _TRUE if value else _FALSE]).ljust(
                size, b"\0"
            )
        if size > 1 and isinstance(value, numbers.Integral) and abs(int(value)) < 2**63:
            return struct.pack("<Bq", _INTEGER, value)
        if size > 1 and isinstance(value, (float, np.floating)):
            return struct.pack("<Bd", _FLOAT, value)
        new = "a module, a parameter or nothing" if value is MISSING else describe_value(value)
        raise TaskError(
            f"the model set '{name}' from {initial!r} to {new}, which cannot be "
            "kept per node; create it with its final type and shape, a tensor with "
            f"register_buffer, or pass Task(caches=['{name}']) if it affects no result"
        )

    def _decode_uncached(self, content: bytes, dtype: np.dtype) -> tuple[list[Any], np.ndarray]:
        """Returns the values, and their encoding as an array."""
        if not self.numel:
            return self._initially
        encoded = np.frombuffer(content, dtype)
        data = (encoded.astype(np.int64)[:, None] // _PLACE_VALUES).astype(np.uint8)
        result = list(self.initial)
        for i, start in enumerate(itertools.accumulate([0, *self._sizes[:-1]])):
            tag = data.flat[start]
            if tag in (_INTEGER, _FLOAT) and self._sizes[i] > 1:
                (result[i],) = struct.unpack_from(
                    "<q" if tag == _INTEGER else "<d", data, start + 1
                )
            elif tag != _INITIAL:
                result[i] = None if tag == _NONE else bool(tag == _TRUE)
        return result, encoded


def _is_scalar(value: Any) -> bool:
    return value is None or type(value) is int or isinstance(value, (bool, float, np.number))


def _differing(first: Sequence[Any], second: Sequence[Any]) -> Iterator[int]:
    return itertools.compress(itertools.count(), map(operator.is_not, first, second))


def _scalars(modules: dict[str, torch.nn.Module]) -> Iterator[tuple[str, Any, Any]]:
    """Lists the name, dictionary and key of each attribute that is a number or None."""
    inherited = vars(torch.nn.Module())
    for prefix, module in modules.items():
        # PyTorch's layers declare their sizes, such as ``in_features``, as constants.
        declared = getattr(type(module), "__constants__", ())
        for key, value in vars(module).items():
            is_size = type(value) is int and key in declared
            if key not in inherited and _is_scalar(value) and not is_size:
                yield plain_name(f"{prefix}.{key}").lstrip("."), vars(module), key
