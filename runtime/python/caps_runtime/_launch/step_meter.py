"""Counts a program's forward and backward passes, in units of `compute.step_time`."""

from __future__ import annotations

import functools
import weakref
from collections.abc import Callable
from typing import Any

import torch

#: A backward pass has twice the FLOPs of a forward pass.
FORWARD, BACKWARD = 1 / 3, 2 / 3

_is_compiling = getattr(getattr(torch, "compiler", None), "is_compiling", lambda: False)


class StepMeter:
    """Observes module calls and `autograd`. A process may have only one.

    A call of the model costs `FORWARD`, and a backward pass `BACKWARD`. Within both, each layer
    has the share of its parameters, which determines when a gradient bucket is ready. If a step
    calls several models, they share the cost in the same way.

    Attributes:
        steps: The work since the owner last reset this to 0.
        backward_passes: The same for completed backward passes.
        is_in_backward: Whether a backward pass is running.
    """

    def __init__(
        self,
        on_step: Callable[[], None] = lambda: None,
        on_forward: Callable[[], None] = lambda: None,
    ) -> None:
        """Calls `on_step` when training continues after a backward pass, and `on_forward` after
        each call of a model."""
        self.steps = 0.0
        self.backward_passes = 0
        self._on_step, self._on_forward = on_step, on_forward
        self._is_step_complete = self._is_in_model = self.is_in_backward = False
        self._sizes: weakref.WeakKeyDictionary[torch.nn.Module, int] = weakref.WeakKeyDictionary()
        #: The sizes of the models of this step, and their sum in the previous one.
        self._models: dict[int, int] = {}
        self._previous_size = 0
        #: What the current pass has yet to be charged.
        self._left = 0.0

    def reset(self) -> None:
        """Forgets everything, before the process computes for another node."""
        self.steps, self.backward_passes = 0.0, 0
        self._models, self._previous_size, self._is_step_complete = {}, 0, False

    def complete_pass(self) -> None:
        """Charges the rest of the current pass."""
        self._charge(self._left)

    def install(self) -> None:
        """Begins to observe."""
        call = torch.nn.Module.__call__

        @functools.wraps(call)
        def call_module(module: torch.nn.Module, /, *arguments: Any, **options: Any) -> Any:
            # Recomputation is part of the backward pass.
            if _is_compiling() or self.is_in_backward or torch.jit.is_tracing():
                return call(module, *arguments, **options)
            if self._is_in_model:
                return self._count_layer(module, call(module, *arguments, **options))
            return self._call_model(module, functools.partial(call, module, *arguments, **options))

        torch.nn.Module.__call__ = call_module
        for name in ("backward", "grad"):
            setattr(torch.autograd, name, self._counting(getattr(torch.autograd, name)))

    def _size(self) -> int:
        return max(1, self._previous_size, sum(self._models.values()))

    def _charge(self, steps: float) -> None:
        steps = min(steps, self._left)
        self._left -= steps
        self.steps += steps

    def _begin_step(self) -> None:
        if self._is_step_complete:
            self._is_step_complete = False
            self._on_step()

    def _call_model(self, model: torch.nn.Module, call: Callable[[], Any]) -> Any:
        if not self._sizes.get(model):  # lazy modules get their parameters later
            self._sizes[model] = sum(_numel(x) for x in model.parameters())
        if (size := self._sizes[model]) == 0:  # such as a loss
            return call()
        if torch.is_grad_enabled():
            self._begin_step()
            self._models[id(model)] = size
        self._is_in_model, self._left = True, FORWARD * size / max(size, self._size())
        try:
            result = self._count_layer(model, call())
        finally:
            self._is_in_model = False
        self.complete_pass()
        self._on_forward()
        return result

    def _count_layer(self, layer: torch.nn.Module, output: Any) -> Any:
        if size := sum(_numel(x) for x in layer._parameters.values() if x is not None):
            share = size / self._size()
            self._charge(FORWARD * share)
            first = output[0] if isinstance(output, tuple) and output else output
            if isinstance(first, torch.Tensor) and first.grad_fn is not None:
                first.register_hook(lambda _: self._charge(BACKWARD * share))
        return output

    def _counting(self, backward: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(backward)
        def counted(*arguments: Any, **options: Any) -> Any:
            if _is_compiling() or self.is_in_backward or self._is_in_model:
                return backward(*arguments, **options)
            self._begin_step()
            if self._models:
                self._previous_size, self._models = sum(self._models.values()), {}
            elif self._previous_size == 0:  # the program has no modules
                self.steps += FORWARD
            self.is_in_backward, self._left = True, BACKWARD
            try:
                return backward(*arguments, **options)
            finally:
                self.is_in_backward, self._is_step_complete = False, True
                self.complete_pass()
                self.backward_passes += 1

        return counted


def _numel(parameter: torch.Tensor) -> int:
    return 0 if torch.nn.parameter.is_lazy(parameter) else parameter.numel()
