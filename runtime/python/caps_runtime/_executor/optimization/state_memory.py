"""Gives an optimizer the flat vectors of a node's state, on the devices where it expects them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import torch

from ..transport.heap import VectorHeap, addresses_of, copy_all, views_like
from ..transport.task_wire import Place
from ..transport.tensors import Tensors
from .optimizer_state import TensorLists, is_on_host


class StateMemory:
    """The vectors of one optimizer state during a request, by kind, such as "exp_avg.F32".

    Each is the runtime's own vector, or a copy of it if that is on another device.
    """

    def __init__(self, heap: VectorHeap, device: torch.device, places: Mapping[str, Place]) -> None:
        """`device` is the model's."""
        self._heap, self._device, self.places = heap, device, places
        self.vectors: Tensors = {}

    def open(self, structure: Any) -> Tensors:
        """Returns `vectors`, which the optimizer may update until `close` or `store`."""
        for kind, place in self.places.items():
            vector = self._heap.at(place)
            if self._device.type != "cpu":
                vector = vector.to("cpu" if is_on_host(kind, structure) else self._device)
            self.vectors[kind] = vector
        return self.vectors

    def close(self) -> None:
        """Makes the changes of `vectors` take effect."""
        for kind, vector in self.vectors.items() if self._device.type != "cpu" else ():
            if (own := self._heap.at(self.places[kind])).device != vector.device:
                own.copy_(vector, non_blocking=vector.is_cpu)

    @torch.no_grad()
    def store(self, tensors: TensorLists) -> None:
        """Writes each list of tensors to its vector, of which they may be views in any order."""
        # Clone the tensors that lie elsewhere in the vectors first: a write could destroy them.
        opened = [addresses_of(vector) for vector in self.vectors.values()]
        self.vectors = {kind: self._room_for(kind, parts[0]) for kind, parts in tensors.items()}
        moves = []
        for kind, of_kind in tensors.items():
            targets, sources = [], []
            for part, tensor in zip(views_like(self.vectors[kind], of_kind), of_kind):
                if tensor.data_ptr() != part.data_ptr() or not tensor.is_contiguous():
                    may_be_overwritten = any(tensor.data_ptr() in memory for memory in opened)
                    targets.append(part)
                    sources.append(tensor.clone() if may_be_overwritten else tensor)
            moves.append((targets, sources))
        for targets, sources in moves:
            copy_all(targets, sources)
        self.close()

    def _room_for(self, kind: str, first: torch.Tensor) -> torch.Tensor:
        own = self._heap.at(self.places[kind])
        for vector in own, self.vectors.get(kind):
            if vector is not None and vector.device == first.device:
                return vector
        return first.new_empty(len(own))
