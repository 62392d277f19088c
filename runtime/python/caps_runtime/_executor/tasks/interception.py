"""Tells where the forward and backward passes are within a function of ``node.compute``.

In a plain loop, only the forward pass runs under autocast, and its changes to the model last. A
function has both passes and code of its own, and PyTorch has no hook that separates them.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

import torch

from ..model.attributes import Attributes


@contextlib.contextmanager
def around_backward(context: Callable[[], contextlib.AbstractContextManager]) -> Iterator[None]:
    """Runs each backward pass within a new `context`, except for those that it starts itself."""
    autograd: Any = torch.autograd
    original = autograd._engine_run_backward

    def run(*arguments: Any, **keywords: Any) -> Any:
        with _replaced(autograd, "_engine_run_backward", original), context():
            return original(*arguments, **keywords)

    with _replaced(autograd, "_engine_run_backward", run):
        yield


class ForwardFlags:
    """Finds the changes of ``training`` and ``requires_grad`` that the model makes by itself.

    A model may freeze a layer after a warm-up. That must last, unlike such a change by a function.
    """

    def __init__(self, attributes: Attributes) -> None:
        self._attributes = attributes
        self._changes: dict[int, bool] = {}
        self._is_within = False

    def call(self, forward: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
        """Calls code of the task, and notes its changes."""
        if self._is_within:
            return forward(*arguments, **keywords)
        before, self._is_within = self._attributes.flags(), True
        try:
            return forward(*arguments, **keywords)
        finally:
            self._is_within = False
            if (after := self._attributes.flags()) != before:
                self._changes |= {i: flag for i, flag in enumerate(after) if flag != before[i]}

    def watching(self) -> contextlib.AbstractContextManager:
        """Makes the calls of modules go through `call`."""
        original = torch.nn.Module._call_impl

        def call(module: torch.nn.Module, /, *arguments: Any, **keywords: Any) -> Any:
            if self._is_within or torch.compiler.is_compiling() or _is_stock_layer(module):
                return original(module, *arguments, **keywords)
            return self.call(original, module, *arguments, **keywords)

        return _replaced(torch.nn.Module, "_call_impl", call)

    def apply(self) -> None:
        """Makes the noted changes again, after all flags have been restored."""
        if self._changes:
            values = enumerate(self._attributes.values())
            self._attributes.assign([self._changes.get(i, value) for i, value in values])


def _is_stock_layer(module: torch.nn.Module) -> bool:
    """Whether the module runs no code of the user, except in its submodules."""
    has_hooks = module._forward_hooks or module._forward_pre_hooks
    return type(module).__module__.startswith("torch.nn.modules.") and not has_hooks


@contextlib.contextmanager
def _replaced(owner: Any, name: str, value: Any) -> Iterator[None]:
    original = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, original)
