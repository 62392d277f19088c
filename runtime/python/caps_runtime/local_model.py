"""What a function of a `Protocol` gets when ``node.compute`` runs it in a worker of the task."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ._worker.errors import ProtocolError

if TYPE_CHECKING:
    import torch

    from .task import Task


@dataclass(frozen=True)
class LocalOptimizer:
    """The node's optimizer: ``Task.optimizer``, or else the scenario's ``[optimizer]``.

    Attributes:
        step: ``step()`` clips the parameters' ``grad`` to ``training.max_grad_norm``, updates the
            parameters that have one, and clears the gradients.
        zero_grad: ``zero_grad()`` only clears them.
        learning_rate: The rate after the schedule, which is the same for the whole function.
    """

    step: Callable[[], None]
    zero_grad: Callable[[], None]
    learning_rate: float


@dataclass(frozen=True)
class LocalModel:
    """A node's module, optimizer, loss and data. It is valid until the function returns.

    Attributes:
        id: The node's id.
        step: The steps that the node has counted.
        model: The task's module with the node's values, in training mode and without gradients.
            The node keeps the changes of its parameters and buffers.
        optimizer: See `LocalOptimizer`.
        loss: ``loss(batch)`` returns the task's loss of `model`, under ``task.autocast``.
        batches: The mini-batches that ``compute`` has asked for.
        device: Where the module, the batches and the function's values are.
        task: The task, for what else it offers, such as public data.
    """

    id: int
    step: int
    model: torch.nn.Module
    optimizer: LocalOptimizer
    loss: Callable[[Any], torch.Tensor]
    batches: Sequence[Any]
    device: torch.device
    task: Task

    @property
    def batch(self) -> Any:
        """The only one of `batches`."""
        if len(self.batches) != 1:
            raise ProtocolError(f"there are {len(self.batches)} batches; use local.batches")
        return self.batches[0]
