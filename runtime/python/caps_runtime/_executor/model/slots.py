"""Uniform access to the parameters, buffers and attributes of a model.

An executor has one model for all nodes. It uses slots to swap each node's values in and out, and
their fingerprints to detect writes to the values that all nodes share.
"""

from __future__ import annotations

import ctypes
from collections.abc import Iterator, Sequence
from typing import Any

import torch

from ..names import plain_name
from ..transport.heap import addresses_of
from ..transport.tensors import as_array, is_storable
from ..user_code.hidden_state import sampling_stride

#: Larger lists and dictionaries are taken for constant tables.
_MAX_ENTRIES = 16


class Slot:
    """A place in a module that holds a tensor or a number: a parameter, buffer or attribute.

    The slot looks its value up each time, so it stays valid if the module replaces the value.
    """

    def __init__(self, prefix: str, module: torch.nn.Module, table: Any, key: str | int) -> None:
        """The value is ``table[key]``. `table` is, for example, the module's ``_buffers``."""
        prefix = plain_name(prefix)
        self.name = f"{prefix}.{key}" if prefix else str(key)
        #: The attribute that holds the value, which is the container for an entry of a list.
        self.path = prefix if isinstance(table, _Entries) else self.name
        #: Other names of a tied parameter.
        self.aliases: list[str] = []
        self.module = module
        self.key = key
        self._table = table
        self.is_parameter = table is module._parameters
        self.shape = self.tensor().shape
        self._original = self.value
        self._address = self.tensor().data_ptr()

    @property
    def value(self) -> Any:
        return self._table[self.key]

    def tensor(self) -> torch.Tensor:
        value = self.value
        if torch.is_tensor(value):
            return value.data
        return torch.tensor(value, dtype=torch.float64 if isinstance(value, float) else None)

    def is_averageable(self) -> bool:
        """Whether the mean of several nodes' values is a valid value."""
        value = self.value
        # An average would never lose an initial infinity, such as that of a running minimum.
        return bool(torch.is_tensor(value) and value.is_floating_point() and value.isfinite().all())

    def has_original_shape(self) -> bool:
        return _is_numeric(self.value) and getattr(self.value, "shape", ()) == self.shape

    def is_in_place(self) -> bool:
        """Whether the slot still has its first tensor, in the same memory."""
        value = self._table[self.key]
        return bool(
            value is self._original
            and torch.is_tensor(value)
            and value.data_ptr() == self._address
            and value.shape == self.shape
        )

    def assign(self, source: torch.Tensor) -> None:
        """Sets the value, keeping its type."""
        current = self.tensor()
        is_writable = 0 not in current.stride()  # not the result of `expand`
        if not torch.is_tensor(self.value):
            self._table[self.key] = type(self.value)(source.item())
        elif self.value is self._original and current.data_ptr() == self._address and is_writable:
            current.copy_(source)
        elif self.is_parameter:  # a replacement may alias any other tensor
            self.value.data = torch.empty_like(current).copy_(source)
        else:
            self._table[self.key] = source.to(current, copy=True)

    def fingerprint(self) -> Any:
        """Returns a cheap summary that changes when the value is written."""
        value = self.value
        if not torch.is_tensor(value):
            return repr(value)
        version = 0 if value.is_inference() else value._version
        summary = (version, value.data_ptr(), value.requires_grad)
        if not value.is_cpu:
            return summary
        # Writes through `.data` do not advance the version, so also sample the values.
        stride = sampling_stride(value.numel())
        is_plain = type(value) in (torch.Tensor, torch.nn.Parameter) and value.is_contiguous()
        if stride == 1 and is_plain and (memory := addresses_of(value)).start:
            return summary, ctypes.string_at(memory.start, len(memory))
        return summary, as_array(value).flat[::stride].tobytes()

    def addresses(self) -> range:
        """The memory of a dense tensor."""
        return addresses_of(self.value)

    def layer_type(self) -> str:
        """The class name of the module, also if it is scripted."""
        return getattr(self.module, "original_name", type(self.module).__name__)


class Fingerprints:
    """Remembers a summary of each slot's value, to find out later which slots were written."""

    def __init__(self, slots: Sequence[Slot]) -> None:
        # Most slots are numeric settings of layers. Comparing them by identity is the fastest.
        self._numbers: dict[Slot, Any] = {}
        self._tensors: dict[Slot, Any] = {}
        for slot in slots:
            if type(value := slot.value) in (bool, int, float):
                self._numbers[slot] = value
            else:
                self._tensors[slot] = slot.fingerprint()

    def changed(self) -> list[Slot]:
        return [slot for slot, old in self._tensors.items() if slot.fingerprint() != old] + [
            slot
            for slot, old in self._numbers.items()
            if slot._table[slot.key] is not old and slot.fingerprint() != repr(old)
        ]

    def forget(self, slot: Slot) -> None:
        self._numbers.pop(slot, None)
        self._tensors.pop(slot, None)


class Versions:
    """Advances the version counters of tensors, as an optimizer's update in place does.

    Code such as a quantized layer compares ``_version`` to see whether its cached weight is
    outdated. Writing another node's values through ``data`` would not show there.
    """

    def __init__(self, slots: Sequence[Slot]) -> None:
        tensors = [slot.value for slot in slots if torch.is_tensor(slot.value)]
        # An alias shares the counter, but does not keep the tensor's memory alive.
        self._aliases = [tensor.detach() for tensor in tensors if not tensor.is_inference()]
        for alias in self._aliases:
            alias.data = alias.new_empty(0)

    def advance(self) -> None:
        torch._C._increment_version(self._aliases)


def parameter_slots(model: torch.nn.Module) -> list[Slot]:
    """Lists parameters in the order of ``named_parameters``; tied ones appear once."""
    unique: dict[torch.Tensor, Slot] = {}
    for slot in _slots(model, "_parameters"):
        if (first := unique.setdefault(slot.value, slot)) is not slot:
            first.aliases.append(slot.name)
    return list(unique.values())


def buffer_slots(model: torch.nn.Module) -> list[Slot]:
    return list(_slots(model, "_buffers"))


def attribute_slots(model: torch.nn.Module) -> list[Slot]:
    """Lists the numbers and tensors in plain attributes and in short lists and dictionaries."""
    inherited = vars(torch.nn.Module())
    result = [slot for slot in _slots(model, "__dict__") if slot.key not in inherited]
    for prefix, module in model.named_modules():
        for name, table in vars(module).items():
            if name in inherited or type(table) not in (list, dict) or len(table) > _MAX_ENTRIES:
                continue
            result += [
                Slot(f"{prefix}.{name}".lstrip("."), module, _Entries(module, name), key)
                for key, entry in (table.items() if isinstance(table, dict) else enumerate(table))
                if _is_numeric(entry) and not isinstance(entry, torch.nn.Parameter)
            ]
    return result


def total_numel(slots: list[Slot]) -> int:
    return sum(slot.shape.numel() for slot in slots)


class _Entries:
    """A module's list or dictionary, which it may replace or clear, as the table of a slot."""

    def __init__(self, module: torch.nn.Module, name: str) -> None:
        self._module, self._name = module, name

    def __getitem__(self, key: Any) -> Any:
        try:
            return vars(self._module)[self._name][key]
        except (LookupError, TypeError):
            return None

    def __setitem__(self, key: Any, value: Any) -> None:
        vars(self._module)[self._name][key] = value


def _slots(model: torch.nn.Module, table_name: str) -> Iterator[Slot]:
    for prefix, module in model.named_modules():
        table = getattr(module, table_name)
        for key, value in table.items():
            if _is_numeric(value):
                yield Slot(prefix, module, table, key)


def _is_numeric(value: Any) -> bool:
    if type(value) is int:
        return abs(value) < 2**63
    return isinstance(value, (bool, float)) or (is_storable(value) and value.numel() > 0)
