"""Supports views of parameters, such as ``weight.data``, that the user's code keeps between steps.

In a plain training loop, such a view always shows the current weights. Here the parameters are
pointed at other memory for each node, so a forgotten view would read or write another node's
weights. A parameter that has a view before training never moves (`viewed_parameters`), and a view
that is taken later moves with the parameters (`KeptViews`).
"""

from __future__ import annotations

import contextlib
import gc
import inspect
import itertools
import weakref
from collections.abc import Sequence
from dataclasses import dataclass

import torch

from ..errors import TaskError
from ..transport.heap import Splitter, addresses_of
from ..transport.tensors import span_of
from .slots import Slot

#: A view that survives this many switches between nodes counts as permanent. A view that each
#: forward pass replaces is gone sooner.
_MOVES_OF_A_LASTING_VIEW = 4


def viewed_parameters(parameters: Sequence[Slot]) -> set[Slot]:
    """Returns the parameters of which another tensor or a NumPy array is a view."""
    owners = {slot: slot.addresses() for slot in parameters}

    def search() -> set[Slot]:
        storages = {_storage_id(slot.value) for slot in owners}
        parameter_ids = {id(slot.value) for slot in owners}
        spans = [span_of(view) for view in _tensors_in(storages) if id(view) not in parameter_ids]
        return {slot for slot, memory in owners.items() if _overlaps(memory, spans)}

    if not search():
        return set()
    gc.collect()  # all executors must get the same result, whatever garbage they have
    return search()


def detach_views(views: Sequence[torch.Tensor], memory: Sequence[torch.Tensor]) -> None:
    """Gives those `views` that show a part of `memory` a copy of their values."""
    spans = list(map(span_of, memory)) if views else []
    for view in views:
        if _overlaps(span_of(view), spans):
            view.data = view.detach().clone()


class ViewFinder:
    """Finds the tensors that the user's code has added to a storage.

    The storage's reference count tells, without a search, whether there is any.
    """

    def __init__(self, own: Sequence[torch.Tensor]) -> None:
        """`own` are the tensors that the storage has now."""
        self._own = {id(tensor) for tensor in own}
        self._storage = _storage_id(own[0])
        self._own_references = torch._C._storage_Use_Count(self._storage)

    def find(self, known: Sequence[torch.Tensor] = ()) -> list[torch.Tensor]:
        """`known` are tensors that we have pointed at the storage since."""
        count = torch._C._storage_Use_Count(self._storage) - self._own_references - len(known)
        if count <= 0:
            return []
        own, found = self._own | {*map(id, known)}, {}
        for generation in 0, 1, None:  # a new view is usually among the few young objects
            for tensor in _tensors_in({self._storage}, generation):
                if id(tensor) not in own:
                    found[id(tensor)] = tensor
            if len(found) >= count:
                break
        return list(found.values())


class WeightViews:
    """One view per parameter of a weight vector [P].

    A vector in shared memory gets a storage object of its own, so that `finder` can count on it.
    """

    def __init__(self, weights: torch.Tensor, splitter: Splitter) -> None:
        self.vector = torch.from_numpy(weights.numpy()) if weights.is_cpu else weights
        self.views = splitter.split(self.vector)
        self.finder = ViewFinder([self.vector, *self.views])


@dataclass
class _KeptView:
    tensor: weakref.ref[torch.Tensor]
    #: The memory that the view first had. A NumPy array still points there, so it must stay alive.
    origin: WeightViews
    moves: int = 0


class KeptViews:
    """Moves the user's views along with the parameters."""

    def __init__(self) -> None:
        self._kept: list[_KeptView] = []

    def move(self, old: WeightViews, new: WeightViews) -> None:
        """Call this after pointing the parameters from `old` at `new`."""
        # Moving the known views first leaves only new ones to search for.
        if self._kept:
            self._kept = [kept for kept in self._kept if _move(kept, old, new)]
        for tensor in old.finder.find():
            self._kept.append(_KeptView(weakref.ref(tensor), old))
            _move(self._kept[-1], old, new)
        if self._kept and any(map(self._is_lasting_array, self._kept)):
            raise TaskError(
                "the task keeps a NumPy view of a parameter between steps, which shows the weights "
                "of other nodes; keep the parameter, or a copy from numpy().copy()"
            )

    def _is_lasting_array(self, kept: _KeptView) -> bool:
        """Whether a long-lived view is held by a NumPy array, which cannot be moved.

        The garbage collector sees every reference to a tensor, except from an array or from a
        tensor whose base it is. A view without a visible holder or a derived view thus belongs to
        an array. The search is slow, so it runs only once per view.
        """
        if kept.moves != _MOVES_OF_A_LASTING_VIEW or (view := kept.tensor()) is None:
            return False
        bases = {id(getattr(other.tensor(), "_base", None)) for other in self._kept}
        return id(view) not in bases and all(map(inspect.isframe, gc.get_referrers(view)))


def _move(kept: _KeptView, old: WeightViews, new: WeightViews) -> bool:
    """Points a view at `new`. Returns False if it is gone, or the user has pointed it elsewhere."""
    view = kept.tensor()
    if view is None or view.data_ptr() not in addresses_of(old.vector):
        return False
    # The view may have another dtype than the weights, so reinterpret the new memory as that.
    raw = new.vector.view(torch.uint8)
    memory = raw[: len(raw) - len(raw) % view.element_size()].view(view.dtype)
    view.data = memory.as_strided(view.shape, view.stride(), view.storage_offset())
    kept.moves += 1
    return True


def _tensors_in(storages: set[int], generation: int | None = None) -> list[torch.Tensor]:
    """Lists the tensors with these storages, in one generation of objects or in all."""
    objects, result = gc.get_objects(generation), []
    is_tensor = map(issubclass, map(type, objects), itertools.repeat(torch.Tensor))
    with torch._C.DisableTorchFunction():  # a subclass must not take this search for a use
        for tensor in itertools.compress(objects, is_tensor):
            with contextlib.suppress(Exception):  # sparse tensors and some others have no storage
                if _storage_id(tensor) in storages:
                    result.append(tensor)
    return result


def _overlaps(memory: range, spans: Sequence[range]) -> bool:
    return any(span.start < memory.stop and memory.start < span.stop for span in spans)


def _storage_id(tensor: torch.Tensor) -> int:
    """Returns the address of the tensor's ``c10::StorageImpl``."""
    return int(tensor.untyped_storage()._cdata)
