"""Connects a model to the flat vectors that the worker shares with the program."""

from __future__ import annotations

import contextlib
import mmap
import os
from collections.abc import Collection, Iterator, Sequence
from typing import Any, Optional

import numpy as np
import torch

from ..errors import CorruptModelError, TaskError
from .checkpoint import extra_state
from .inventory import Inventory
from .objective import describe_value
from .slots import Slot, total_numel

#: One per parameter, on its device and in the dtype of the vectors; None if it has no gradient.
Gradients = dict[str, Optional[torch.Tensor]]


class SharedVectors:
    """Weights [P], gradient [P] and buffers [B], consecutive in one memory file."""

    def __init__(self, memory_fd: int, inventory: Inventory, dtype: torch.dtype) -> None:
        parameters, state = inventory.parameters, inventory.state
        sizes = [total_numel(parameters)] * 2 + [total_numel(state)]
        os.ftruncate(memory_fd, sum(sizes) * torch.finfo(dtype).bits // 8)
        memory = torch.frombuffer(mmap.mmap(memory_fd, 0), dtype=dtype)
        self.weights, self.gradient, self.buffers = memory.split(sizes)
        self.parameters = {
            slot.name: SharedParameter(slot, weights, own_gradient, slot in inventory.aliased)
            for slot, weights, own_gradient in zip(
                parameters, _views(self.weights, parameters), _views(self.gradient, parameters)
            )
        }
        self._state = list(zip(state, _views(self.buffers, state)))
        self.state_names = {x.name for x in state}
        self._largest_integer = 2 / torch.finfo(dtype).eps
        self.store()

    def forget(self, written: Collection[str]) -> None:
        """Notes that the program has written to the "weights" or the "gradient"."""
        for parameter in self.parameters.values():
            parameter.forget(written)

    def load(self) -> None:
        """Gives the model the shared weights and buffers, and clears its gradients."""
        for parameter in self.parameters.values():
            parameter.load()
        self.restart([view for _, view in self._state])

    def state(self) -> list[torch.Tensor]:
        """Returns copies of the model's buffers, on their device, with the precision of a node."""
        return [_checked_value(slot).to(view.dtype, copy=True) for slot, view in self._state]

    def restart(self, state: Sequence[torch.Tensor], keeps_gradients: bool = False) -> None:
        """Prepares the model for a batch, with the given buffers."""
        for parameter in self.parameters.values():
            if not keeps_gradients:
                parameter.tensor.grad = None
            parameter.tensor.requires_grad = True
        for (slot, _), value in zip(self._state, state):
            slot.assign(value)

    def absorb(self) -> None:
        """Keeps what the model's own code has written to its parameters."""
        for parameter in self.parameters.values():
            parameter.absorb()

    def store(self) -> None:
        """Writes back what the model has changed since `load`."""
        for parameter in self.parameters.values():
            parameter.absorb()
            parameter.store()
        for slot, view in self._state:
            value = _checked_value(slot)
            view.copy_(value)
            if (
                not value.is_floating_point()
                and np.abs(view.numpy()).max() >= self._largest_integer
            ):
                raise TaskError(
                    f"the integer '{slot.name}' is too large to be stored exactly; "
                    'model.dtype = "float64" raises the limit from 2^24 to 2^53'
                )

    def take_gradients(self) -> Gradients:
        """Removes the gradients from the model. Each can be modified on its own."""
        result, storages = {}, set()
        for name, parameter in self.parameters.items():
            gradient, parameter.tensor.grad = parameter.tensor.grad, None
            if gradient is not None:
                gradient = gradient.to_dense() if gradient.is_sparse else gradient.detach()
                gradient = gradient.to(self.gradient.dtype)
                storage = gradient.data_ptr() - gradient.storage_offset() * gradient.element_size()
                gradient = gradient.clone() if storage in storages else gradient
                storages.add(storage)
            result[name] = gradient
        return result

    def store_gradients(self, gradients: Gradients) -> None:
        """A missing gradient is stored as zeros."""
        for name, gradient in gradients.items():
            self.parameters[name].store_gradient(gradient)


class SharedParameter:
    """A view of shared memory, or a copy if its dtype, device, strides or aliases require one.

    A copy has a master on its device, in the dtype of the vectors. On the CPU, that is the shared
    memory itself. Elsewhere, it saves transfers while the shared memory is unchanged.
    """

    def __init__(
        self, slot: Slot, weights: torch.Tensor, gradient: torch.Tensor, is_aliased: bool
    ) -> None:
        self._slot, self._weights, self._gradient = slot, weights, gradient
        own = self.tensor = slot.value
        self._is_rounded = own.dtype != weights.dtype
        self._is_view = (
            own.is_cpu and own.stride() == weights.stride() and not (self._is_rounded or is_aliased)
        )
        self._data = weights if self._is_view else own.data
        self._address = self._data.data_ptr()
        #: Whether the master has the values of the shared memory.
        self._is_synchronized = False
        #: The last stored gradient, if it is on a device and the program has not replaced it.
        self._device_gradient: torch.Tensor | None = None
        weights.copy_(own.data)
        self.load()

    @property
    def value(self) -> torch.Tensor:
        """The node's exact values. Call `commit` after changing them in place."""
        return self._master if self._is_rounded else self._data

    def commit(self) -> None:
        self._is_synchronized = False
        if self._is_rounded:
            self._data.copy_(self._master)

    def restore(self, earlier: torch.Tensor) -> None:
        """Undoes the model's own changes of `value`, so that `store` has nothing to transfer."""
        self.value.copy_(earlier)
        if self._is_rounded:
            self.commit()

    def forget(self, written: Collection[str]) -> None:
        if "weights" in written:
            self._is_synchronized = False
        if "gradient" in written:
            self._device_gradient = None

    def load(self) -> None:
        if self.tensor.data_ptr() != self._address:
            self.tensor.data = self._data
        if self._is_view:
            return
        if not self._is_synchronized:
            self._master, self._is_synchronized = self._weights.to(self._data.device), True
        self._data.copy_(self._master)

    def absorb(self) -> None:
        own = self.tensor
        if self._slot.value is not own or own.shape != self._slot.shape:
            raise TaskError(
                f"the model replaced the parameter '{self._slot.name}'; modify it in place instead"
            )
        if own.data_ptr() != self._address:
            own.data = self._data.copy_(own.data)
        if self._is_rounded and not torch.equal(self._data, self._master.to(own.dtype)):
            self._master.copy_(self._data)
            self._is_synchronized = False

    def store(self) -> None:
        if self._is_view or (self._is_synchronized and torch.equal(self.value, self._master)):
            return
        self._weights.copy_(self._master.copy_(self.value))
        self._is_synchronized = True

    def store_gradient(self, gradient: torch.Tensor | None) -> None:
        self._device_gradient = None if self._data.is_cpu else gradient
        if gradient is None:
            self._gradient.zero_()
        else:
            self._gradient.copy_(gradient)

    def load_gradient(self) -> torch.Tensor:
        """Returns the shared gradient on the device. The caller may modify it."""
        kept, self._device_gradient = self._device_gradient, None
        return self._gradient.to(self._data.device) if kept is None else kept

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        own, value = self.tensor, self.value
        self._device_gradient = own.grad = None
        if self._is_rounded:
            own.data = value
        if gradient is not None and gradient.stride() != value.stride():
            gradient = torch.empty_like(value).copy_(gradient)
        own.grad = gradient

    def end_update(self) -> None:
        own = self.tensor
        own.grad = None
        if own.data_ptr() != self._address:
            self.value.copy_(own.data)
            own.data = self._data
        self.commit()


@contextlib.contextmanager
def updating(vectors: SharedVectors, gradients: Gradients) -> Iterator[None]:
    """Gives the named parameters their exact values and gradients, for an optimizer's step."""
    try:
        for name, gradient in gradients.items():
            vectors.parameters[name].begin_update(gradient)
        yield
    finally:
        for name in gradients:
            vectors.parameters[name].end_update()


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


def _checked_value(slot: Slot) -> torch.Tensor:
    if not slot.has_original_shape():
        raise TaskError(
            f"'{slot.name}' became {describe_value(slot.value)}, but a node's state "
            f"must keep its shape {list(slot.shape)}"
        )
    return slot.tensor()


def _bits(slot: Slot) -> torch.Tensor:
    """Unlike the values, their bits compare equal for NaN."""
    value = slot.tensor()
    integers = {1: torch.uint8, 2: torch.int16, 4: torch.int32, 8: torch.int64}
    return value.view(integers[value.element_size()])


def _views(vector: torch.Tensor, slots: list[Slot]) -> list[torch.Tensor]:
    parts = vector.split([x.shape.numel() for x in slots])
    return [part.view(slot.shape) for part, slot in zip(parts, slots)]
