"""Connects a model to the flat vectors that the executor shares with the runtime.

An executor has one model, but serves many nodes. Where possible, it switches nodes without a copy,
by making the parameters views of the node's weights in shared memory. P is the number of trainable
elements, and B the number of elements of the buffers.

The guards at the end detect writes to all other values of the model, which the nodes share.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any, Optional

import torch

from ..errors import CorruptModelError, TaskError
from ..transport.heap import (
    Heap,
    ReadOnlyInput,
    Splitter,
    addresses_of,
    cached_by_address,
    copy_all,
    have_same_memory,
)
from ..transport.task_wire import ModelVectors
from .buffers import Buffers
from .checkpoint import extra_state
from .inventory import Inventory
from .kept_views import KeptViews, WeightViews
from .slots import Fingerprints, Slot, total_numel

#: One per parameter, on its device and in the dtype of the vectors; None if it has no gradient.
Gradients = dict[str, Optional[torch.Tensor]]


class SharedVectors:
    """Points a model at the weights [P] and buffers [B] of the node that a request is for.

    That memory may serve another node after the request. Call `read`, `edit` or `isolate` before
    any code that could write to the model.
    """

    def __init__(self, heap: Heap, inventory: Inventory, dtype: torch.dtype) -> None:
        slots = inventory.parameters
        self._heap, self.dtype, self._numel = heap, dtype, total_numel(slots)
        self._splitter = Splitter([slot.shape for slot in slots])
        self.input_weights = ReadOnlyInput(heap, dtype, self._numel)
        self.input_gradient = ReadOnlyInput(heap, dtype, self._numel)
        self.weights = torch.empty(self._numel, dtype=dtype, device="cpu")
        self._split_weights = functools.partial(WeightViews, splitter=self._splitter)
        self._cached_weights = cached_by_address(self._split_weights, len(slots))
        self._selected, self._kept_views = self._split_weights(self.weights), KeptViews()
        self.parameters = {
            slot.name: _share(slot, view, slot in inventory.aliased)
            for slot, view in zip(slots, self._selected.views)
        }
        self.names = list(self.parameters)
        self._copied = [
            parameter
            for parameter in self.parameters.values()
            if isinstance(parameter, CopiedParameter)
        ]
        self.buffers = Buffers(inventory.state, dtype)
        self._buffer_vector = torch.empty(self.buffers.numel, dtype=dtype, device="cpu")
        self.store()

    def vector(self, offset: int) -> torch.Tensor:
        """Returns a writable vector [P] of the runtime."""
        return self._heap.vector(self.dtype, self._numel, offset)

    def read(self, model: ModelVectors) -> None:
        """Loads a model whose weights must stay as they are in the runtime.

        The user's code may still write to them, but that changes only a private copy.
        """
        self.point_at(self.input_weights.open(model.weights))
        self._buffer_vector = self._buffers_of(model)
        self.load()

    def edit(self, model: ModelVectors) -> None:
        """Loads a model whose weights are updated in place."""
        self.point_at(self.vector(model.weights))
        self._buffer_vector = self._buffers_of(model)
        self.load()

    def isolate(self, values: torch.Tensor | None = None) -> None:
        """Points the model at a scratch copy of `values`, or of the current weights."""
        self.weights = (self.weights if values is None else values).clone()
        self._select(self._split_weights(self.weights))
        self.clear_gradients()

    def point_at(self, weights: torch.Tensor) -> None:
        """Points the model at `weights`. A `CopiedParameter` gets them only with its `load`."""
        self.weights = weights
        self._select(self._cached_weights(weights))

    def load(self) -> None:
        """Gives the model the selected weights and buffers, and clears its gradients."""
        self.load_weights()
        self.clear_gradients()
        self.buffers.load(self._buffer_vector)

    def load_weights(self) -> None:
        for parameter in self._copied:
            parameter.load()

    def clear_gradients(self, keeps_values: bool = False) -> None:
        """Makes all parameters trainable again, and clears ``grad`` unless `keeps_values`."""
        for parameter in self.parameters.values():
            if not keeps_values:
                parameter.tensor.grad = None
            parameter.tensor.requires_grad = True

    def absorb(self) -> None:
        """Carries over to the node's values what the user's code has assigned to parameters."""
        for parameter in self.parameters.values():
            parameter.absorb()

    def store(self) -> None:
        """Writes back what the model has changed since `load`."""
        self.absorb()
        self.store_weights()
        self.buffers.store(self._buffer_vector)

    def store_weights(self) -> None:
        for parameter in self._copied:
            parameter.store()

    def copy_to(self, model: ModelVectors) -> None:
        self.vector(model.weights).copy_(self.weights)
        self._buffers_of(model).copy_(self._buffer_vector)

    def start_of(self, tensor: torch.Tensor) -> int | None:
        """Returns the index of a tensor's first element in the weights, if it is a part of them."""
        memory = addresses_of(self.weights)
        is_plain = type(tensor) is torch.Tensor and tensor.is_cpu and tensor.is_contiguous()
        if is_plain and tensor.dtype == self.dtype and tensor.data_ptr() in memory:
            return (tensor.data_ptr() - memory.start) // tensor.element_size()
        return None

    def take_gradients(self) -> Gradients:
        """Takes the gradients out of the model, as dense tensors that do not alias each other."""
        result, storages, size = {}, set(), self.weights.element_size()
        for name, parameter in self.parameters.items():
            gradient, parameter.tensor.grad = parameter.tensor.grad, None
            if gradient is not None:
                if gradient.is_sparse or gradient.requires_grad or gradient.dtype != self.dtype:
                    gradient = gradient.to_dense() if gradient.is_sparse else gradient.detach()
                    gradient = gradient.to(self.dtype)
                # Callers scale gradients in place, so two of them must not share memory.
                storage = gradient.data_ptr() - gradient.storage_offset() * size
                gradient = gradient.clone() if storage in storages else gradient
                storages.add(storage)
            result[name] = gradient
        return result

    def store_gradients(self, gradients: Gradients, vector: torch.Tensor) -> None:
        """Writes to `vector`, [P], with zeros for a missing gradient."""
        views = (self._splitter.cached if vector.dtype == self.dtype else self._splitter.split)(
            vector
        )
        targets, sources = [], []
        for (name, parameter), view in zip(self.parameters.items(), views):
            if (gradient := gradients.get(name)) is None:
                view.zero_()
            elif isinstance(parameter, DeviceParameter) and not gradient.is_cpu:
                parameter.store_gradient(gradient, view)
            else:
                targets.append(view)
                sources.append(gradient)
        copy_all(targets, sources)

    def load_gradients(self, offset: int, names: Sequence[str]) -> dict[str, torch.Tensor]:
        """Returns parts of a vector [P] on their devices. The caller may modify the values."""
        views = dict(zip(self.names, self._splitter.cached(self.input_gradient.open(offset))))
        return {name: self.parameters[name].load_gradient(views[name]) for name in names}

    def begin_update(self, gradients: Gradients) -> None:
        """Gives the named parameters their exact values and gradients, for an optimizer's step."""
        for name, gradient in gradients.items():
            self.parameters[name].begin_update(gradient)

    def end_update(self, gradients: Gradients) -> None:
        for name in gradients:
            self.parameters[name].end_update()

    def _select(self, weights: WeightViews) -> None:
        for parameter, view in zip(self.parameters.values(), weights.views):
            parameter.point_at(view)
        previous, self._selected = self._selected, weights
        if previous is not weights:
            self._kept_views.move(previous, weights)

    def _buffers_of(self, model: ModelVectors) -> torch.Tensor:
        return self._heap.vector(self.dtype, self.buffers.numel, model.buffers)


class SharedParameter:
    """A parameter that is a view of the node's weights in shared memory; also the base class."""

    def __init__(self, slot: Slot, data: torch.Tensor) -> None:
        self._slot = slot
        self.tensor: torch.Tensor = slot.value
        #: What the model computes with.
        self._data, self._address = data, data.data_ptr()
        #: The node's exact values. Call `commit` after changing them in place.
        self.value = data

    def point_at(self, weights: torch.Tensor) -> None:
        self.tensor.data = self.value = self._data = weights
        self._address = weights.data_ptr()

    def load(self) -> None:
        """Copies the node's weights into the parameter. A view needs no copy."""

    def store(self) -> None:
        """The inverse of `load`."""

    def commit(self) -> None:
        """Makes an in-place change of `value` take effect. A view needs nothing for that."""

    def restore(self, earlier: torch.Tensor) -> None:
        """Undoes the model's own changes of `value`, so that `store` has nothing to transfer."""
        self.value.copy_(earlier)
        if self.value is not self._data:
            self.commit()

    def absorb(self) -> None:
        """Takes over values that the user's code has assigned with ``parameter.data = ...``."""
        parameter = self.tensor
        if self._slot.value is not parameter or parameter.shape != self._slot.shape:
            raise TaskError(
                f"the model replaced the parameter '{self._slot.name}'; modify it in place instead"
            )
        if parameter.data_ptr() != self._address:
            parameter.data = self._data.copy_(parameter.data)

    def load_gradient(self, shared: torch.Tensor) -> torch.Tensor:
        return shared

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        if gradient is not None and gradient.stride() != self.value.stride():
            gradient = torch.empty_like(self.value).copy_(gradient)
        self.tensor.grad = gradient

    def end_update(self) -> None:
        parameter = self.tensor
        parameter.grad = None
        if parameter.data_ptr() != self._address:
            self.value.copy_(parameter.data)
            parameter.data = self._data
        self.commit()


class CopiedParameter(SharedParameter):
    """A parameter that keeps its own memory, so the node's weights are copied in and out.

    This is needed if its dtype or strides differ from the vector's, or if another tensor is a view
    of it. The master weights hold the exact values in the vector's dtype, as in mixed-precision
    training. On the CPU, they are the node's memory itself.
    """

    def __init__(self, slot: Slot, weights: torch.Tensor) -> None:
        super().__init__(slot, slot.value.data)
        self._is_rounded = self._data.dtype != weights.dtype
        self._weights = self._master = weights
        #: False if `value` is known to differ from the node's weights.
        self._is_synchronized = False

    def point_at(self, weights: torch.Tensor) -> None:
        self._weights, self.tensor.data = weights, self._data
        if self._data.is_cpu:
            self._use_master(weights)

    def load(self) -> None:
        self._data.copy_(self._master)
        self._is_synchronized = True

    def store(self) -> None:
        if not (self._is_synchronized and torch.equal(self.value, self._master)):
            self._write_back()
            self._is_synchronized = True

    def commit(self) -> None:
        self._is_synchronized = False
        if self._is_rounded:
            self._data.copy_(self._master)

    def absorb(self) -> None:
        super().absorb()
        if self._is_rounded and not torch.equal(self._data, self._master.to(self._data.dtype)):
            self._master.copy_(self._data)
            self._is_synchronized = False

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        if self._is_rounded:
            # The optimizer must step the master weights, not their rounded copy.
            self.tensor.grad, self.tensor.data = None, self.value
        super().begin_update(gradient)

    def _use_master(self, master: torch.Tensor) -> None:
        self._master, self.value = master, master if self._is_rounded else self._data

    def _write_back(self) -> None:
        self._master.copy_(self.value)


class DeviceParameter(CopiedParameter):
    """A parameter on an accelerator.

    It keeps CPU copies of the weights and the gradient that were last transferred. If a request
    brings the same values, they are already on the device, and the transfer is skipped.
    """

    def __init__(self, slot: Slot, weights: torch.Tensor) -> None:
        super().__init__(slot, weights)
        self._host_master = torch.empty_like(weights)
        self._host_gradient = torch.empty_like(weights)
        #: The last stored gradient, until something may modify it.
        self._gradient: torch.Tensor | None = None

    def load(self) -> None:
        if not (self._is_synchronized and have_same_memory(self._host_master, self._weights)):
            self._use_master(self._host_master.copy_(self._weights).to(self._data.device))
        super().load()

    def store_gradient(self, gradient: torch.Tensor, shared: torch.Tensor) -> None:
        self._gradient = gradient
        shared.copy_(self._host_gradient.copy_(gradient))

    def load_gradient(self, shared: torch.Tensor) -> torch.Tensor:
        kept, self._gradient = self._gradient, None
        if kept is not None and have_same_memory(self._host_gradient, shared):
            return kept
        return shared.to(self._data.device)

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        self._gradient = None
        super().begin_update(gradient)

    def _write_back(self) -> None:
        super()._write_back()
        self._weights.copy_(self._host_master.copy_(self._master))


def _share(slot: Slot, weights: torch.Tensor, is_aliased: bool) -> SharedParameter:
    """Moves a parameter's values to `weights`, which has its shape."""
    parameter = slot.value
    weights.copy_(parameter.data)
    if (
        parameter.is_cpu
        and (parameter.dtype, parameter.stride()) == (weights.dtype, weights.stride())
        and not is_aliased
    ):
        result = SharedParameter(slot, weights)
    else:
        result = (CopiedParameter if parameter.is_cpu else DeviceParameter)(slot, weights)
    result.point_at(weights)
    result.load()
    return result


class ConstantGuard:
    """Detects writes to values that all nodes share."""

    def __init__(self, inventory: Inventory) -> None:
        self._persistent = inventory.persistent
        self._fingerprints = Fingerprints(inventory.constants)

    def check(self) -> None:
        for slot in self._fingerprints.changed():
            if slot.is_parameter and slot.value.requires_grad:
                raise CorruptModelError(
                    f"'{slot.name}' was unfrozen during training; leave requires_grad = True "
                    "and detach it in the steps that should not train it"
                )
            if slot.name in self._persistent or slot.has_original_shape():
                raise CorruptModelError(
                    f"the model changed '{slot.name}', which was constant in the dry runs; "
                    f"pass Task(state=['{slot.name}']) to give each node its own copy"
                )
            self._fingerprints.forget(slot)  # a cache that grows with the input


class PrivacyGuard:
    """A `ConstantGuard` for differential privacy.

    It compares every bit, because any write could store a sample in the model without noise.
    """

    def __init__(self, inventory: Inventory, model: torch.nn.Module) -> None:
        self._model = model
        self._values = {slot: _bits(slot).clone() for slot in inventory.constants}
        self._entries = self._saved_entries()

    def check(self) -> None:
        changed = [
            slot.name
            for slot, old in self._values.items()
            if not slot.has_original_shape()
            or (slot.is_parameter and slot.value.requires_grad)
            or not torch.equal(_bits(slot), old)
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
        shapes = {name: getattr(value, "shape", None) for name, value in saved.items()}
        return shapes | {name: repr(value) for name, value in extra_state(saved).items()}


def _bits(slot: Slot) -> torch.Tensor:
    """Returns the slot's bits as integers, so that a NaN compares equal to itself."""
    value = slot.tensor()
    integers = {1: torch.uint8, 2: torch.int16, 4: torch.int32, 8: torch.int64}
    return value.view(integers[value.element_size()])
