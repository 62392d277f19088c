"""Estimates the memory that evaluating a batch needs, from the shapes of its tensors."""

from __future__ import annotations

import contextlib
import math
import sys
from collections.abc import Mapping
from typing import Any

import torch
from torch.overrides import TorchFunctionMode

from ..model.objective import Objective


class _ResultCounter(TorchFunctionMode):
    """Adds up the bytes that PyTorch's functions return within its `with` block."""

    def __init__(self) -> None:
        super().__init__()
        self.total = 0

    def __torch_function__(
        self, function: Any, types: Any, arguments: Any = (), options: Any = None
    ) -> Any:
        result = function(*arguments, **(options or {}))
        self.total += tensor_bytes(result)
        return result


def tensor_bytes(value: Any) -> int:
    """Returns the bytes of a tensor, or of those in nested lists, tuples and mappings."""
    if isinstance(value, torch.Tensor):
        return value.numel() * value.element_size()
    if isinstance(value, Mapping):
        return sum(map(tensor_bytes, value.values()))
    return sum(map(tensor_bytes, value)) if isinstance(value, list | tuple) else 0


def evaluation_bytes(objective: Objective, batch: Any) -> float:
    """Evaluates a batch, and returns the bytes of it and of all intermediate results.

    That exceeds the peak, because most results are freed early. It is infinite for a TorchScript
    model, whose results cannot be observed.
    """
    if any(isinstance(module, torch.jit.ScriptModule) for module in objective.model.modules()):
        return math.inf
    with contextlib.ExitStack() as stack:
        if "torch._dynamo" in sys.modules:  # it would compile the counter into the model
            stack.enter_context(torch.compiler.set_stance("force_eager"))
        counter = stack.enter_context(_ResultCounter())
        objective.evaluation_scores(batch)
    return tensor_bytes(batch) + counter.total
