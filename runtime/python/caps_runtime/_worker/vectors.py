"""Connects a model to the flat vectors that the worker shares with the program."""

from __future__ import annotations

import mmap
import os
from typing import Any

import numpy as np
import torch

from .checkpoint import extra_state
from .errors import CorruptModelError, TaskError
from .inventory import Inventory
from .objective import describe_value
from .slots import Slot, total_numel


class SharedVectors:
    """Weights [P], gradient [P] and buffers [B], consecutive in one memory file."""

    def __init__(self, memory_fd: int, inventory: Inventory, dtype: torch.dtype) -> None:
        parameters, state = inventory.parameters, inventory.state
        sizes = [total_numel(parameters)] * 2 + [total_numel(state)]
        os.ftruncate(memory_fd, sum(sizes) * torch.finfo(dtype).bits // 8)
        memory = torch.frombuffer(mmap.mmap(memory_fd, 0), dtype=dtype)
        self.weights, self.gradient, self.buffers = memory.split(sizes)
        self._parameters = [
            _SharedParameter(slot, weights, own_gradient, slot in inventory.aliased)
            for slot, weights, own_gradient in zip(
                parameters, _views(self.weights, parameters), _views(self.gradient, parameters)
            )
        ]
        self._state = list(zip(state, _views(self.buffers, state)))
        self._largest_integer = 2 / torch.finfo(dtype).eps
        self.store()

    def load(self) -> None:
        """Gives the model the shared weights and buffers, and clears its gradients."""
        for parameter in self._parameters:
            parameter.load()
        for slot, view in self._state:
            slot.assign(view)

    def store(self) -> None:
        """Writes back what the model has changed since `load`."""
        for parameter in self._parameters:
            parameter.store()
        for slot, view in self._state:
            if not slot.has_original_shape():
                raise TaskError(
                    f"'{slot.name}' became {describe_value(slot.value)}, but a node's state "
                    f"must keep its shape {list(slot.shape)}"
                )
            value = slot.tensor()
            view.copy_(value)
            if (
                not value.is_floating_point()
                and np.abs(view.numpy()).max() >= self._largest_integer
            ):
                raise TaskError(
                    f"the integer '{slot.name}' is too large to be stored exactly; "
                    'model.dtype = "float64" raises the limit from 2^24 to 2^53'
                )

    def store_gradient(self) -> list[bool]:
        """Returns for each parameter whether its gradient is missing, and thus stored as zeros."""
        return [not parameter.store_gradient() for parameter in self._parameters]


class _SharedParameter:
    """A view of shared memory, or a copy if its dtype, device, strides or aliases require one."""

    def __init__(
        self, slot: Slot, weights: torch.Tensor, gradient: torch.Tensor, is_aliased: bool
    ) -> None:
        self._slot, self._weights, self._gradient = slot, weights, gradient
        self._address = weights.data_ptr()
        own = self._parameter = slot.value
        self._is_view = (
            own.is_cpu
            and (own.dtype, own.stride()) == (weights.dtype, weights.stride())
            and not is_aliased
        )
        weights.copy_(own.data)
        self.load()

    def load(self) -> None:
        own = self._parameter
        own.grad = None
        own.requires_grad = True
        if not self._is_view:
            self._loaded = self._weights.to(own)
            own.data.copy_(self._loaded)
        elif own.data_ptr() != self._address:
            own.data = self._weights

    def store(self) -> None:
        own = self._parameter
        if self._slot.value is not own or own.shape != self._slot.shape:
            raise TaskError(
                f"the model replaced the parameter '{self._slot.name}'; modify it in place instead"
            )
        if self._is_view:
            if own.data_ptr() != self._address:
                self._weights.copy_(own.data)
        elif not torch.equal(own, self._loaded):
            self._weights.copy_(own.data)

    def store_gradient(self) -> bool:
        """Returns whether the parameter has a gradient."""
        gradient = self._parameter.grad
        if gradient is None:
            self._gradient.zero_()
        else:
            self._gradient.copy_(gradient.to_dense() if gradient.is_sparse else gradient)
        return gradient is not None


class ConstantGuard:
    """Detects writes to values that all nodes share."""

    def __init__(self, inventory: Inventory) -> None:
        self._persistent = inventory.persistent
        self._fingerprints = {x: x.fingerprint() for x in inventory.constants}

    def check(self) -> None:
        for slot in [x for x, old in self._fingerprints.items() if x.fingerprint() != old]:
            if slot.is_parameter and slot.value.requires_grad:
                raise CorruptModelError(
                    f"'{slot.name}' was unfrozen during training; leave requires_grad = True "
                    "and detach it in the steps that should not train it"
                )
            if slot.name in self._persistent or slot.has_original_shape():
                raise CorruptModelError(
                    f"the model changed '{slot.name}', which was constant in the trial steps; "
                    f"pass Task(state=['{slot.name}']) to give each node its own copy"
                )
            del self._fingerprints[slot]  # a cache that grows with the input


class PrivacyGuard:
    """A `ConstantGuard` that compares every bit, because any write could store a private sample."""

    def __init__(self, inventory: Inventory, model: torch.nn.Module) -> None:
        self._model = model
        self._values = {x: _bits(x).clone() for x in inventory.constants}
        self._entries = self._saved_entries()

    def check(self) -> None:
        changed = [
            x.name
            for x, old in self._values.items()
            if not x.has_original_shape()
            or (x.is_parameter and x.value.requires_grad)
            or not torch.equal(_bits(x), old)
        ]
        changed += sorted(name for name, _ in self._entries.items() ^ self._saved_entries().items())
        if changed:
            raise CorruptModelError(
                f"the model changed '{changed[0]}', which may depend on the data and would be "
                "released without noise; keep it constant, or remove [privacy]"
            )

    def _saved_entries(self) -> dict[str, Any]:
        """Returns the shapes of a checkpoint's tensors, and its extra state."""
        saved = self._model.state_dict()
        shapes = {name: getattr(x, "shape", None) for name, x in saved.items()}
        return shapes | {name: repr(x) for name, x in extra_state(saved).items()}


def _bits(slot: Slot) -> torch.Tensor:
    """Unlike the values, their bits compare equal for NaN."""
    value = slot.tensor()
    integers = {1: torch.uint8, 2: torch.int16, 4: torch.int32, 8: torch.int64}
    return value.view(integers[value.element_size()])


def _views(vector: torch.Tensor, slots: list[Slot]) -> list[torch.Tensor]:
    parts = vector.split([x.shape.numel() for x in slots])
    return [part.view(slot.shape) for part, slot in zip(parts, slots)]
