"""Connects a model to the flat vectors that the executor shares with the runtime.

An executor has one model, but serves many nodes. On the CPU, it switches nodes without a copy, by
making the parameters views of the node's weights in shared memory. P is the number of trainable
elements, and B the number of elements of the buffers.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable, Sequence

import torch

from ..devices import Scalar, read_scalars
from ..transport.heap import (
    Heap,
    ReadOnlyInput,
    Splitter,
    VectorHeap,
    addresses_of,
    cached_by_address,
    copy_all,
)
from ..transport.task_wire import ModelVectors, Place
from .buffers import Buffers
from .inventory import Inventory
from .kept_views import KeptViews, WeightViews, detach_views
from .parameters import CopiedParameter, SharedParameter, share
from .slots import Versions, total_numel

#: One per parameter, on its device and in the dtype of the vectors; None if it has no gradient.
Gradients = dict[str, torch.Tensor | None]

_CPU = torch.device("cpu")


class SharedVectors:
    """Points a model at the weights [P] and buffers [B] of the node that a request is for.

    That memory may serve another node after the request. Call `read`, `edit` or `isolate` before
    any code that could write to the model.
    """

    def __init__(
        self,
        heap: VectorHeap,
        inventory: Inventory,
        dtype: torch.dtype,
        device: torch.device = _CPU,
    ) -> None:
        slots = inventory.parameters
        self._heap, self.dtype, self._numel = heap, dtype, total_numel(slots)
        self._splitter = Splitter([slot.shape for slot in slots])
        self.weights = torch.empty(self._numel, dtype=dtype, device=device)
        self._split_weights = functools.partial(WeightViews, splitter=self._splitter)
        self._cached_weights = cached_by_address(self._split_weights, len(slots))
        self._selected, self._kept_views = self._split_weights(self.weights), KeptViews()
        self._versions, self._outputs = Versions(slots + inventory.state), inventory.outputs
        self.parameters = {
            slot.name: share(slot, view, slot in inventory.aliased)
            for slot, view in zip(slots, self._selected.views)
        }
        self.names = list(self.parameters)
        self._copied = [
            parameter
            for parameter in self.parameters.values()
            if isinstance(parameter, CopiedParameter)
        ]
        self.buffers = Buffers(inventory.state, inventory.attributes, dtype, device)
        self._host_buffers = torch.empty(self.buffers.numel, dtype=dtype, device="cpu")
        self._buffer_vector = self._host_buffers
        self.buffers.store(self._buffer_vector)

    def place(self, offset: int) -> Place:
        """Describes a vector [P] of the runtime."""
        return Place(self.dtype, self._numel, offset)

    def input(self, place: Place) -> torch.Tensor:
        """Returns a vector of the runtime on the model's device. It must not be modified."""
        return self._heap.at(place)

    def read(self, model: ModelVectors, is_for_steps: bool = False) -> None:
        """Loads a model whose weights must stay as they are in the runtime.

        The user's code may still write to them, but that changes only a private copy. If the model
        `is_for_steps`, each of these must end with `read_scalars`.
        """
        self._open(model.weights, is_written=False)
        self._open_buffers(model, is_for_steps)
        self.load()

    def edit(self, model: ModelVectors, is_for_steps: bool = False) -> None:
        """Like `read`, for a model whose weights are updated in place."""
        self._open(model.weights, is_written=True)
        self._open_buffers(model, is_for_steps)
        self.load()

    def edit_weights(self, offset: int) -> None:
        """Like `edit`, for an optimizer's step. A `CopiedParameter` then needs its `load`."""
        self._open(offset, is_written=True)
        self.clear_gradients()

    def hide_earlier_steps(self) -> None:
        """Keeps the user's code from seeing what other nodes' steps have left in the modules."""
        self._outputs.arm()
        self.buffers.attributes.reset()

    def isolate(self, values: torch.Tensor | None = None) -> None:
        """Points the model at a scratch copy of `values`, or of the current weights."""
        self.weights = (self.weights if values is None else values).clone()
        self._select(self._split_weights(self.weights))
        self.buffers.attributes.reset()
        self.clear_gradients()

    def load(self) -> None:
        """Gives the model the selected weights and buffers, and clears its gradients."""
        self._load_copies()
        self.clear_gradients()
        self.buffers.load(self._buffer_vector)
        self.begin_step()

    def begin_step(self) -> None:
        """Lets the model see that its weights are new, and not see what earlier steps stored."""
        self._versions.advance()
        self._outputs.arm()

    def stored_buffers(self) -> torch.Tensor:
        """Returns the node's buffers [B] on the host, as they were last loaded or stored."""
        return self._buffer_vector

    def copy_buffers(self) -> torch.Tensor:
        """Stores the model's current buffers, and returns a copy [B]."""
        self.buffers.store(self._buffer_vector)
        return self._buffer_vector.clone()

    def load_buffers(self, values: torch.Tensor) -> None:
        """Replaces the buffers [B] of the node and of the model."""
        self.buffers.load(self._buffer_vector.copy_(values))

    def clear_gradients(self) -> None:
        for parameter in self.parameters.values():
            parameter.tensor.grad = None

    def absorb(self) -> None:
        """Carries over to the node's values what the user's code has done to parameters."""
        self._take_assigned(self.parameters.values())
        for parameter in self._copied:
            parameter.absorb()

    def store(self) -> None:
        """Writes back what the model has changed since `load`."""
        self.absorb()
        self.store_weights(self.names)
        self.buffers.store(self._buffer_vector)

    def store_weights(self, names: Sequence[str]) -> None:
        for name in names if self._copied else ():
            self.parameters[name].store()

    def hand_over(self, gradients: Gradients, offset: int) -> None:
        """Puts the weights and a gradient into shared memory, for a step of the runtime."""
        self.store_gradients(gradients, self.place(offset))
        self.store_weights(self.names)

    def take_back(self) -> None:
        """Loads the weights that the runtime has updated after `hand_over`."""
        self._load_copies()
        self._versions.advance()

    def has_new_weights(self) -> bool:
        """Whether the user's code has changed the weights of `read`. Call `store` first."""
        return self._input_weights.has_changed()

    def read_scalars(self, scalars: list[Scalar]) -> list[float]:
        """Reads the numbers of a step, and with them those that check the model."""
        return read_scalars(scalars)

    def copy_to(self, model: ModelVectors) -> None:
        self._heap.at(self.place(model.weights)).copy_(self.weights)
        self._buffers_of(model).copy_(self._buffer_vector)

    def start_of(self, tensor: torch.Tensor) -> int | None:
        """Returns the index of a tensor's first element in the weights, if it is a part of them."""
        memory = addresses_of(self.weights)
        is_plain = type(tensor) is torch.Tensor and tensor.is_contiguous()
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

    def store_gradients(self, gradients: Gradients, place: Place) -> None:
        """Writes a vector [P], with zeros for a missing gradient."""
        self.flatten(gradients, self._heap.at(place))

    def flatten(self, gradients: Gradients, vector: torch.Tensor) -> None:
        """Like `store_gradients`, for a vector on the model's device."""
        split = self._splitter.cached if vector.dtype == self.dtype else self._splitter.split
        targets, sources = [], []
        for name, view in zip(self.names, split(vector)):
            if (gradient := gradients.get(name)) is None:
                view.zero_()
            else:
                targets.append(view)
                sources.append(gradient)
        copy_all(targets, sources)

    def load_gradients(self, offset: int, names: Sequence[str]) -> dict[str, torch.Tensor]:
        """Returns parts of a vector [P]. The caller may modify them until `release_gradients`."""
        views = dict(zip(self.names, self._splitter.cached(self._open_gradient(offset))))
        return {name: views[name] for name in names}

    def release_gradients(self) -> None:
        self._input_gradient.note_writes()

    def begin_update(self, gradients: Gradients) -> None:
        """Gives the named parameters their exact values and gradients, for an optimizer's step."""
        for name, gradient in gradients.items():
            self.parameters[name].begin_update(gradient)

    def end_update(self, gradients: Gradients, may_assign: bool) -> None:
        """An optimizer that `may_assign` may have set ``parameter.data``."""
        updated = [self.parameters[name] for name in gradients]
        if may_assign:
            self._take_assigned(updated)
        for parameter in updated:
            parameter.end_update()

    def _open(self, offset: int, is_written: bool) -> None:
        self.weights = (
            self._heap.vector(self.dtype, self._numel, offset)
            if is_written
            else self._input_weights.open(offset)
        )
        self._select(self._cached_weights(self.weights))

    def _open_buffers(self, model: ModelVectors, is_for_steps: bool) -> None:
        self._buffer_vector = self._buffers_of(model)

    @functools.cached_property
    def _input_weights(self) -> ReadOnlyInput:
        return self._read_only_input()

    @functools.cached_property
    def _input_gradient(self) -> ReadOnlyInput:
        return self._read_only_input()

    def _read_only_input(self) -> ReadOnlyInput:
        assert isinstance(self._heap, Heap)
        return ReadOnlyInput(self._heap, self.dtype, self._numel)

    def _open_gradient(self, offset: int) -> torch.Tensor:
        return self._input_gradient.open(offset)

    def _load_copies(self) -> None:
        for parameter in self._copied:
            parameter.load()

    def _take_assigned(self, parameters: Iterable[SharedParameter]) -> None:
        """Copies the values of ``parameter.data = new`` into the parameter's usual memory."""
        assigned = {
            parameter: new
            for parameter in parameters
            if (new := parameter.take_assigned()) is not None
        }
        if not assigned:
            return
        # In PyTorch, a view of the old data keeps the old values, as an optimizer may rely on.
        shown = [other.tensor for other in self.parameters.values() if other.shows_weights()]
        views = self._selected.finder.find(shown)
        views += [view for parameter in assigned for view in parameter.other_views()]
        detach_views(views, [parameter.shown for parameter in assigned])
        for parameter, new in assigned.items():
            parameter.shown.copy_(new)

    def _select(self, weights: WeightViews) -> None:
        for parameter, view in zip(self.parameters.values(), weights.views):
            parameter.point_at(view)
        previous, self._selected = self._selected, weights
        if previous is not weights:
            self._kept_views.move(previous, weights)

    def _buffers_of(self, model: ModelVectors) -> torch.Tensor:
        return self._heap.vector(self.dtype, self.buffers.numel, model.buffers)
