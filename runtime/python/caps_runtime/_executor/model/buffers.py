"""Moves the state of a model, such as BatchNorm's statistics, to and from a node's vector [B].

An executor has one model for all nodes. Each node therefore keeps the B elements of its
non-trainable values in one flat floating-point vector. A `Slot` is the buffer, frozen parameter or
attribute of the model that holds one such value.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence

import numpy as np
import torch

from ..errors import TaskError
from ..transport.heap import Splitter, cached_by_address, copy_all
from .attributes import Attributes
from .objective import describe_value
from .slots import Slot, total_numel


class Buffers:
    """Loads and stores a node's non-trainable values: `Inventory.state`, and then its `attributes`.

    Most are *plain*: tensors that the model updates in place, and that the vector's dtype holds
    exactly. These are copied in one call, and need no work between steps. Those on a device pass
    through one flat vector there.

    Attributes:
        has_host_slots: Whether a value is in host memory. Otherwise, the vector may be on the
            device, and then is not read: `load` assumes the initial attributes, and `store` does
            not `check_integers`.
    """

    def __init__(
        self, slots: list[Slot], attributes: Attributes, dtype: torch.dtype, device: torch.device
    ) -> None:
        self.attributes = attributes
        self._slots, self._dtype, self.slots_numel = slots, dtype, total_numel(slots)
        self.numel = self.slots_numel + attributes.numel
        self._splitter = Splitter([slot.shape for slot in slots])
        self._parts = cached_by_address(self._split, len(slots) + 2)
        #: The plain tensors, by the index of their slot.
        self._plain = {
            i: slot.tensor() for i, slot in enumerate(slots) if _is_plain(slot, dtype, device)
        }
        self._others = [i for i in range(len(slots)) if i not in self._plain]
        self._largest_integer = 2 / torch.finfo(dtype).eps
        self._on_host = {i for i, slot in enumerate(slots) if slot.tensor().is_cpu}
        self.has_host_slots = bool(self._on_host)
        if len(self._on_host) < len(slots):
            self._on_device = torch.zeros(self.slots_numel, dtype=dtype, device=device)
            self._device_views = self._splitter.split(self._on_device)

    def load(self, vector: torch.Tensor) -> None:
        if not vector.is_cpu:
            self.attributes.reset()
            if self._slots:
                self._on_device.copy_(vector[: self.slots_numel])
                self.assign(self._device_views)
            return
        tensors, views, attributes = self._parts(vector)
        self.attributes.load(attributes)
        if len(self._on_host) < len(views):
            self._on_device.copy_(tensors)
            views = self._nearest(views)
        if views:
            self.assign(views)

    def store(self, vector: torch.Tensor) -> None:
        """Raises `TaskError` if the vector cannot hold the values."""
        if not vector.is_cpu:
            self.attributes.store(encoded := np.empty(self.attributes.numel))
            if self.attributes.are_changed():
                vector[self.slots_numel :].copy_(torch.from_numpy(encoded))
            if self._slots:
                self._copy_values(self._device_views)
                vector[: self.slots_numel].copy_(self._on_device)
            return
        tensors, views, attributes = self._parts(vector)
        self.attributes.store(attributes)
        if not self._slots:
            return
        is_on_device = len(self._on_host) < len(views)
        values = self._copy_values(self._nearest(views) if is_on_device else views)
        if is_on_device:
            tensors.copy_(self._on_device)
            for i in self._on_host:
                views[i].copy_(values[i])
        self.check_integers(np.abs(tensors.numpy()).max(), views)

    def largest_integer(self) -> torch.Tensor | float:
        """Returns the largest magnitude of the model's integers, without reading the device."""
        if self._integers is None:
            return 0
        self._copy_values(self._device_views)
        return self._on_device.index_select(0, self._integers).abs().max()

    def check_integers(self, bound: float, views: Sequence[torch.Tensor] = ()) -> None:
        """Raises `TaskError` if a stored integer is inexact. None of them exceeds `bound`."""
        if bound < self._largest_integer:
            return
        views, values = views or self._device_views, self._values()
        for slot, view, value in zip(self._slots, views, values):
            if not value.is_floating_point() and view.abs().max() >= self._largest_integer:
                raise TaskError(
                    f"the integer '{slot.name}' is too large to be stored exactly; "
                    'model.dtype = "float64" raises the limit from 2^24 to 2^53'
                )

    def are_plain(self) -> bool:
        self._find_replaced()
        return not self._others

    def copies(self) -> list[torch.Tensor]:
        """Returns copies of the values, on their device and in the dtype of the node's vector."""
        return [value.to(self._dtype, copy=True) for value in self._values()]

    def assign(self, values: Sequence[torch.Tensor]) -> None:
        self._find_replaced()
        copy_all(list(self._plain.values()), [values[i] for i in self._plain])
        for i in self._others:
            self._slots[i].assign(values[i])

    def round(self) -> None:
        """Rounds the values to the vector's dtype, as `store` followed by `load` would.

        Results thus do not depend on whether the model stays in the executor between steps. The
        guard's check after each step has done that for the attributes.
        """
        if not self._slots:
            return
        self._find_replaced()
        slots = [self._slots[i] for i in self._others]
        values = [_checked_value(slot).to(self._dtype, copy=True) for slot in slots]
        for slot, value in zip(slots, values):
            slot.assign(value)

    @functools.cached_property
    def _integers(self) -> torch.Tensor | None:
        """The positions of the integers in `_on_device`, if there are any."""
        positions = self._splitter.split(torch.arange(self.slots_numel, device="cpu"))
        found = [
            own.flatten()
            for own, slot in zip(positions, self._slots)
            if own.numel() and not slot.tensor().is_floating_point()
        ]
        return torch.cat(found).to(self._on_device.device) if found else None

    def _copy_values(self, targets: Sequence[torch.Tensor]) -> list[torch.Tensor]:
        values = self._values()
        copy_all([targets[i] for i in self._plain], list(self._plain.values()))
        for i in self._others:
            targets[i].copy_(values[i])
        return values

    def _split(
        self, vector: torch.Tensor
    ) -> tuple[torch.Tensor, Sequence[torch.Tensor], np.ndarray]:
        """Returns the slots' part of a vector, a view for each slot, and the attributes' part."""
        tensors = vector[: self.slots_numel]
        return tensors, self._splitter.split(tensors), vector.numpy()[self.slots_numel :]

    def _nearest(self, views: Sequence[torch.Tensor]) -> list[torch.Tensor]:
        """Replaces the views of the slots on a device by those of `_on_device`."""
        return [
            views[i] if i in self._on_host else view for i, view in enumerate(self._device_views)
        ]

    def _values(self) -> list[torch.Tensor]:
        self._find_replaced()
        return [
            self._plain[i] if i in self._plain else _checked_value(slot)
            for i, slot in enumerate(self._slots)
        ]

    def _find_replaced(self) -> None:
        """Stops treating a tensor as plain once the model has replaced it."""
        for index in [i for i in self._plain if not self._slots[i].is_in_place()]:
            del self._plain[index]
            self._others.append(index)


def _is_plain(slot: Slot, dtype: torch.dtype, device: torch.device) -> bool:
    value = slot.value
    is_dense = type(value) is torch.Tensor and value.device == device and value.is_contiguous()
    return is_dense and slot.is_in_place() and torch.promote_types(value.dtype, dtype) == dtype


def _checked_value(slot: Slot) -> torch.Tensor:
    if not slot.has_original_shape():
        raise TaskError(
            f"'{slot.name}' became {describe_value(slot.value)}, but a node's state "
            f"must keep its shape {list(slot.shape)}"
        )
    return slot.tensor()
