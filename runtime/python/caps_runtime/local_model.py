"""Gives a `Protocol` access to a node's PyTorch module, for its own forward passes and losses.

Handlers see only flat vectors. ``node.compute`` therefore runs a function in the Python executor
that holds the task's module, and passes it a `LocalModel`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from ._executor.errors import ProtocolError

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
    """A node's module, optimizer, loss and data, for a function that ``node.compute`` runs.

    The object is valid only until that function returns. The function runs under ``task.autocast``,
    except for its backward passes and optimizer steps.

    Attributes:
        id: The node's id.
        step: The steps that the node has counted.
        model: The task's module, loaded with this node's parameters and buffers. It is in training
            mode, and its gradients are cleared. The node keeps any change that the function makes
            to the parameters and buffers.
        optimizer: See `LocalOptimizer`.
        loss: ``loss(batch)`` returns the task's loss of `model`.
        batches: The mini-batches that ``compute`` has asked for.
        device: Where the module, the batches and the function's values are.
        task: The `Task` itself, for access to anything else in it, such as a public dataset.
    """

    id: int
    step: int
    model: torch.nn.Module
    optimizer: LocalOptimizer
    loss: Callable[[Any], torch.Tensor]
    batches: Sequence[Any]
    device: torch.device
    task: Task
    _pass_id: Callable[[], torch.Tensor]

    @property
    def pass_id(self) -> torch.Tensor:
        """An int64 tensor with this call's batches, seed and initial buffers.

        Return it, and pass it to a later ``compute`` as ``repeat``, to get the same forward pass.
        """
        return self._pass_id()

    @property
    def batch(self) -> Any:
        """The mini-batch, if ``compute`` asked for exactly one. Otherwise, use `batches`."""
        if not self.batches:
            raise ProtocolError("there is no batch; ask for one with compute(..., batches=1)")
        if len(self.batches) > 1:
            raise ProtocolError(f"there are {len(self.batches)} batches; use local.batches")
        return self.batches[0]
