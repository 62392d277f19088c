"""Connects a model on an accelerator to the runtime's vectors, there or on the host."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

import torch

from ..devices import Scalar, read_scalars
from ..errors import TaskError
from ..transport.heap import VectorHeap
from ..transport.task_wire import ModelVectors, Place
from ..transport.tensors import bits_of
from .attribute_guess import AttributeGuess
from .inventory import Inventory
from .parameters import FlatParameter, SharedParameter
from .vectors import Gradients, SharedVectors


class DeviceVectors(SharedVectors):
    """`SharedVectors` for a model on an accelerator.

    The parameters point at one flat vector on the device. A request copies a node's weights there,
    and back if they have changed. With vectors on the device, a step waits only in `read_scalars`.

    Attributes:
        state: The tensors that `Buffers` loads and stores.
        can_step_in_place: Whether `in_place` is available.
        guess: About the attributes of a node whose buffers stay on the device.
    """

    def __init__(
        self, heap: VectorHeap, inventory: Inventory, dtype: torch.dtype, device: torch.device
    ) -> None:
        super().__init__(heap, inventory, dtype, device)
        self.state = [slot.value for slot in inventory.state if torch.is_tensor(slot.value)]
        #: The node's weights as they were loaded or last stored, and their place if it is written.
        self._original = self.weights
        self._target: Place | None = None
        #: Saves comparing the weights with those, which waits for the device.
        self._has_stepped = False
        #: The node's buffers. `_buffer_vector` is the same tensor, or a copy on the host.
        self._buffer_target = self._buffer_vector
        self.guess = AttributeGuess()
        #: What `read_scalars` has found, if it has compared the weights.
        self._has_new_weights: bool | None = None
        self._flat: dict[str, SharedParameter] = {
            slot.name: FlatParameter(slot, self.parameters[slot.name])
            for slot in inventory.parameters
        }
        self.can_step_in_place = heap.device == device and all(
            slot.value.device == device and slot.value.is_contiguous()
            for slot in inventory.parameters
        )

    def weights_of(self, model: ModelVectors) -> torch.Tensor:
        return self._heap.vector(self.dtype, self._numel, model.weights)

    def state_of(self, model: ModelVectors) -> torch.Tensor:
        """Returns the part of a node's buffers that has the values of `state`."""
        return self._heap.vector(self.dtype, self.buffers.slots_numel, model.buffers)

    def attributes_of(self, model: ModelVectors) -> torch.Tensor:
        """Returns the rest of its buffers."""
        offset = model.buffers + self.buffers.slots_numel * self.dtype.itemsize
        return self._heap.vector(self.dtype, self.buffers.attributes.numel, offset)

    @contextlib.contextmanager
    def in_place(self, weights: torch.Tensor) -> Iterator[None]:
        """Lets an optimizer update a vector of the runtime, without using the model's memory."""
        for parameter, view in zip(self._flat.values(), self._splitter.cached(weights)):
            parameter.value = view
        usual, self.parameters = self.parameters, self._flat
        try:
            yield
        finally:
            self.parameters = usual

    def input(self, place: Place) -> torch.Tensor:
        return self._heap.at(place).to(self.weights.device)

    def isolate(self, values: torch.Tensor | None = None) -> None:
        self._target = None
        if values is not None:
            self.weights.copy_(values)
        self._select(self._selected)
        self.buffers.attributes.reset()
        self.clear_gradients()

    def store(self) -> None:
        super().store()
        if self._buffer_target is not self._buffer_vector:
            self._buffer_target.copy_(self._buffer_vector)
        self.guess.note(self.buffers.attributes.are_changed())

    def read_scalars(self, scalars: list[Scalar]) -> list[float]:
        compares = self._target is None and not self._buffer_target.is_cpu
        deviation, largest, differs, *result = read_scalars(
            [
                0 if self.guess.deviation is None else self.guess.deviation,
                0 if self._buffer_vector.is_cpu else self.buffers.largest_integer(),
                (bits_of(self.weights) != bits_of(self._original)).any() if compares else 0,
                *scalars,
            ]
        )
        if deviation:
            raise TaskError("the node has other attributes")  # the executor then asks for a repeat
        self.guess.deviation = None
        self.buffers.check_integers(largest)
        self._has_new_weights = bool(differs) if compares else None
        return result

    def store_weights(self, names: Sequence[str]) -> None:
        super().store_weights(names)
        if self._target is None:
            return
        target = self._heap.at(self._target)
        # Only a copy to the host costs more than the comparison.
        if not target.is_cpu:
            target.copy_(self.weights)
        elif self._has_stepped or self.has_new_weights():
            self._original, self._has_stepped = self.weights.clone(), False
            target.copy_(self.weights)

    def take_back(self) -> None:
        assert self._target is not None
        self._open(self._target.offset, is_written=True)
        super().take_back()

    def has_new_weights(self) -> bool:
        if self._has_new_weights is not None:
            return self._has_new_weights
        return not torch.equal(bits_of(self.weights), bits_of(self._original))

    def release_gradients(self) -> None:
        """They are a copy, so there are no writes to look for."""

    def store_gradients(self, gradients: Gradients, place: Place) -> None:
        target = self._heap.at(place)
        vector = (
            target.new_empty(len(target), device=self.weights.device) if target.is_cpu else target
        )
        self.flatten(gradients, vector)
        if vector is not target:
            target.copy_(vector)

    def end_update(self, gradients: Gradients, may_assign: bool) -> None:
        super().end_update(gradients, may_assign)
        self._has_stepped = True

    def _open(self, offset: int, is_written: bool) -> None:
        self._has_stepped, self._has_new_weights = False, None
        self._original = self.weights  # frees the previous node's weights first
        self._original = self.input(self.place(offset))
        self._target = self.place(offset) if is_written else None
        self.weights.copy_(self._original)
        self._select(self._selected)

    def _open_buffers(self, model: ModelVectors, is_for_steps: bool) -> None:
        self._buffer_target = self._buffers_of(model)
        may_stay = is_for_steps and not self.buffers.has_host_slots
        if self._buffer_target.is_cpu or (may_stay and self.guess.begin(self.attributes_of(model))):
            self._buffer_vector = self._buffer_target
        else:
            self._buffer_vector = self._host_buffers.copy_(self._buffer_target)
            self.guess.note(bool(self._buffer_vector[self.buffers.slots_numel :].any()))

    def _open_gradient(self, offset: int) -> torch.Tensor:
        return self._heap.at(self.place(offset)).to(self.weights.device, copy=True)
