"""Lets ``node.compute`` repeat an earlier call: its batches, random numbers and model state.

An autograd graph cannot outlast a call, so a backward pass first repeats its forward pass. The id
of a pass holds all that this needs. The protocol keeps it like any tensor, so any number of passes
can be in flight, and snapshots include them.
"""

from __future__ import annotations

import contextlib
import numbers
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import numpy as np
import torch

from ..errors import ProtocolError
from ..model.vectors import SharedVectors
from ..transport.task_wire import TrainingBatch

#: Begins every id, so that another tensor is not taken for one.
_MARK = 0x70617374
#: Begins the ids in older snapshots, which have no buffers.
_MARK_WITHOUT_BUFFERS = 0x70617373


class Pass(NamedTuple):
    """What a function has started from, apart from the weights."""

    seed: int
    batches: Sequence[TrainingBatch]
    #: The bytes of the node's buffer vector, as int64 numbers; empty if they are unknown.
    buffers: torch.Tensor


def pass_id(
    node: int, seed: int, batches: Sequence[TrainingBatch], buffers: torch.Tensor
) -> torch.Tensor:
    """Returns int64 numbers: a mark, the node, the seed, the batches, the buffers, and their size.

    Each batch is its seed, its size and its samples.
    """
    header = [_MARK, node, seed]
    for batch in batches:
        header += [batch.seed, len(batch.samples), *batch.samples]
    content = buffers.numpy().tobytes()
    words = -(-len(content) // 8)
    state = np.frombuffer(content.ljust(8 * words, b"\0"), np.int64)
    return torch.from_numpy(
        np.concatenate([np.array(header, np.uint64).view(np.int64), state, [words]])
    )


def read_pass_id(value: torch.Tensor, node: int) -> Pass:
    """The inverse of `pass_id`, for a function of `node`."""
    is_id = value.dtype == torch.int64 and value.dim() == 1 and len(value) > 2
    if not is_id or int(value[0]) not in (_MARK, _MARK_WITHOUT_BUFFERS):
        raise ProtocolError("repeat must be the local.pass_id of an earlier function")
    end = len(value) - 1 - int(value[-1]) if value[0] == _MARK else len(value)
    _, owner, seed, *rest = value[:end].numpy().view(np.uint64).tolist()
    if owner != node:
        raise ProtocolError(
            f"repeat is the pass_id of node {owner}, but a node can repeat only its own passes"
        )
    batches = []
    while rest:
        batch_seed, size, *rest = rest
        batches.append(TrainingBatch(batch_seed, node, "train", rest[:size]))
        rest = rest[size:]
    return Pass(seed, batches, value[end:-1])


class _State(NamedTuple):
    """A node's buffer vector, and the values of the attributes that end it."""

    vector: torch.Tensor
    attributes: list[Any]


class Repetition:
    """Shows a function the buffers and attributes with which an earlier pass has started.

    The first pass has already made the forward pass's changes, such as to running statistics, so
    they are discarded. The node keeps the changes during a backward pass, and after the last one.
    """

    def __init__(self, vectors: SharedVectors, earlier: Pass) -> None:
        self._vectors, self._attributes = vectors, vectors.buffers.attributes
        #: What the node will have afterward.
        self._kept = _State(vectors.stored_buffers().clone(), self._attributes.values())
        self._after_backward: _State | None = None
        self._has_ended = False
        if len(earlier.buffers):
            own = self._kept.vector
            vectors.load_buffers(earlier.buffers.view(own.dtype)[: len(own)])

    @contextlib.contextmanager
    def backward_pass(self) -> Iterator[None]:
        if self._has_ended:
            yield
            return
        before = self._state()
        yield
        self._after_backward = self._keep_changes(before)

    def end(self) -> None:
        """Returns to the node's own state. Call it before an optimizer step, and at the end."""
        if self._has_ended:
            return
        self._has_ended = True
        if self._after_backward is not None:
            self._keep_changes(self._after_backward)
        flags = self._attributes.flags()
        self._vectors.load_buffers(self._kept.vector)
        self._attributes.assign([*flags, *self._kept.attributes[len(flags) :]])

    def _state(self) -> _State:
        return _State(self._vectors.copy_buffers(), self._attributes.values())

    def _keep_changes(self, before: _State) -> _State:
        """Applies what has changed since `before` to the node's state, and returns the new one."""
        now, size = self._state(), self._vectors.buffers.numel - self._attributes.numel
        own, old, new = (state.vector[:size] for state in (self._kept, before, now))
        if not torch.equal(old, new):
            own.copy_(own.where(new == old, new.where(own == old, own + (new - old))))
        self._kept.attributes[:] = map(
            _merged, self._kept.attributes, before.attributes, now.attributes
        )
        return now


def _merged(own: Any, old: Any, new: Any) -> Any:
    """Returns `own` with the change from `old` to `new`."""
    if new is old or new == old:
        return own
    values = own, old, new
    are_numbers = all(isinstance(x, numbers.Real) and not isinstance(x, bool) for x in values)
    return own + (new - old) if are_numbers and own != old else new
