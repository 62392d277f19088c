"""Lets one decoded optimizer state serve all nodes whose states have the same structure.

An executor steps the task's optimizer for many nodes in turn. The runtime keeps each node's state
as flat vectors, and as a structure that says how to build the Python objects from them.
"""

from __future__ import annotations

import itertools
import operator
from collections.abc import Mapping, Sequence
from typing import Any

import torch

from ..transport.heap import Splitter


class LoadedState:
    """The Python objects of a decoded optimizer state, kept for reuse in the next request.

    Most steps change only the values in tensors. The state then needs no encoding, and the same
    objects can be pointed at the vectors of the next node.
    """

    def __init__(
        self, containers: Sequence[Any], parts: Mapping[str, Sequence[tuple[torch.Tensor, bool]]]
    ) -> None:
        """Remembers the objects, so that `store` can tell whether a step has replaced any.

        `containers` are all mutable containers of the state. `parts` lists the tensors of each
        vector, each with a flag that is True for a view of the vector and False for a copy.
        """
        self._containers = [
            *containers,
            *(table.values() for table in containers if isinstance(table, dict)),
        ]
        self._sizes = list(map(len, self._containers))
        self._items = list(itertools.chain(*self._containers))
        self._parts = parts
        self._splitters: dict[str, Splitter] = {}
        self._tensors = [tensor for entries in parts.values() for tensor, _ in entries]
        self._formats = self._current_formats()
        self._addresses = self._current_addresses()
        self._kinds_with_copies = [
            kind for kind, entries in parts.items() if not all(is_view for _, is_view in entries)
        ]

    def point_at(self, vectors: Mapping[str, torch.Tensor]) -> None:
        """Gives the state a node's values. `vectors` has one flat vector per kind of tensor.

        A kind is a name and a dtype, such as "exp_avg.F32".
        """
        for kind, entries in self._parts.items():
            for (tensor, is_view), part in zip(entries, self._split(kind, vectors[kind])):
                if is_view:
                    tensor.data = part
                else:
                    tensor.copy_(part)
        self._addresses = self._current_addresses()

    def store(self, vectors: Mapping[str, torch.Tensor]) -> bool:
        """Writes the tensors that are copies back to `vectors`.

        Returns False and writes nothing if the structure of the state may have changed. The caller
        must then encode the whole state.
        """
        if not (
            self._sizes == list(map(len, self._containers))
            and all(map(operator.is_, self._items, itertools.chain(*self._containers)))
            and self._addresses == self._current_addresses()
            and self._formats == self._current_formats()
        ):
            return False
        for kind in self._kinds_with_copies:
            for (tensor, is_view), part in zip(self._parts[kind], self._split(kind, vectors[kind])):
                if not is_view:
                    part.copy_(tensor)
        return True

    def _split(self, kind: str, vector: torch.Tensor) -> Sequence[torch.Tensor]:
        if kind not in self._splitters:
            self._splitters[kind] = Splitter([tensor.shape for tensor, _ in self._parts[kind]])
        return self._splitters[kind].cached(vector)

    def _current_addresses(self) -> list[int]:
        return list(map(torch.Tensor.data_ptr, self._tensors))

    def _current_formats(self) -> list[tuple[Any, ...]]:
        return [(tensor.numel(), tensor.stride(), tensor.requires_grad) for tensor in self._tensors]
