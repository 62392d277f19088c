"""Moves the state of a model, such as BatchNorm's statistics, to and from a node's vector [B].

An executor has one model for all nodes. Each node therefore keeps the B elements of its
non-trainable values in one flat floating-point vector. A `Slot` is the buffer, frozen parameter or
attribute of the model that holds one such value.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import torch

from ..errors import TaskError
from ..transport.heap import Splitter, copy_all
from .objective import describe_value
from .slots import Slot, total_numel


class Buffers:
    """Loads and stores a node's non-trainable values, which `Inventory.state` lists.

    Most are *plain*: tensors that the model updates in place, and that the vector's dtype holds
    exactly. These are copied in one call, and need no work between steps.
    """

    def __init__(self, slots: list[Slot], dtype: torch.dtype) -> None:
        self.names = {slot.name for slot in slots}
        self.numel = total_numel(slots)
        self._slots, self._dtype = slots, dtype
        self._splitter = Splitter([slot.shape for slot in slots])
        #: The plain tensors, by the index of their slot.
        self._plain = {i: slot.tensor() for i, slot in enumerate(slots) if _is_plain(slot, dtype)}
        self._others = [i for i in range(len(slots)) if i not in self._plain]
        self._largest_integer = 2 / torch.finfo(dtype).eps

    def load(self, vector: torch.Tensor) -> None:
        if self._slots:
            self.assign(self._splitter.cached(vector))

    def store(self, vector: torch.Tensor) -> None:
        """Raises `TaskError` if the vector cannot hold the values."""
        if not self._slots:
            return
        views, values = self._splitter.cached(vector), self._values()
        copy_all([views[i] for i in self._plain], list(self._plain.values()))
        for i in self._others:
            views[i].copy_(values[i])
        # Integers are stored as floats. Look for an inexact one only if some value is that large.
        if np.abs(vector.numpy()).max() < self._largest_integer:
            return
        for slot, view, value in zip(self._slots, views, values):
            if not value.is_floating_point() and view.abs().max() >= self._largest_integer:
                raise TaskError(
                    f"the integer '{slot.name}' is too large to be stored exactly; "
                    'model.dtype = "float64" raises the limit from 2^24 to 2^53'
                )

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

        Results thus do not depend on whether the model stays in the executor between steps.
        """
        self._find_replaced()
        slots = [self._slots[i] for i in self._others]
        values = [_checked_value(slot).to(self._dtype, copy=True) for slot in slots]
        for slot, value in zip(slots, values):
            slot.assign(value)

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


def _is_plain(slot: Slot, dtype: torch.dtype) -> bool:
    value = slot.value
    is_dense = type(value) is torch.Tensor and value.is_cpu and value.is_contiguous()
    return is_dense and slot.is_in_place() and torch.promote_types(value.dtype, dtype) == dtype


def _checked_value(slot: Slot) -> torch.Tensor:
    if not slot.has_original_shape():
        raise TaskError(
            f"'{slot.name}' became {describe_value(slot.value)}, but a node's state "
            f"must keep its shape {list(slot.shape)}"
        )
    return slot.tensor()
