"""Makes attention and recurrent layers on a GPU cost the same FLOPs, whichever kernels run them.

PyTorch has fused kernels for these layers, and otherwise composes them of matrix products. The
choice depends on the device: with dropout, attention is fused on a GPU but not on the CPU, which
`--emulate-cuda` uses. A fused backward pass has more FLOPs, because it computes the gradients of
all factors, and attention computes its scores again. A composed layer is charged that difference.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import threading
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import torch

from .hooks import PYTORCH, Function

_KEYS = torch._C.DispatchKey
_RECURRENT_LAYERS = ("gru", "lstm", "rnn_relu", "rnn_tanh")
_PRODUCTS = ("addmm", "bmm", "mm")


class _Product(NamedTuple):
    flops: float
    #: The number of its two factors for which autograd computes no gradient.
    constant_factors: int


class FusedLayers(threading.local):
    """Collects the matrix products of the layer that the calling thread is running."""

    _products: list[_Product] | None = None

    def install(self, library: Any, dispatch_key: str, count: Callable[[float], None]) -> None:
        """Covers the tensors with the autograd key `dispatch_key`.

        `count` gets the missing FLOPs when the backward pass reaches a layer.
        """
        aten = torch.ops.aten
        layers = {aten.scaled_dot_product_attention.default: True}
        for name in _RECURRENT_LAYERS:
            layers |= dict.fromkeys((getattr(aten, name).input, getattr(aten, name).data), False)
        for operator, is_attention in layers.items():
            run = functools.partial(
                PYTORCH.require(operator, "_op_dk"), _KEYS.CompositeImplicitAutograd
            )
            kernel = functools.partial(self._run_layer, run, is_attention, count)
            library.impl(operator, kernel, dispatch_key, with_keyset=True)

    def note_operator(self, name: str, flops: float, tensors: Sequence[torch.Tensor]) -> None:
        if self._products is not None and name in _PRODUCTS:
            constants = sum(not factor.requires_grad for factor in tensors[-2:])
            self._products.append(_Product(flops, constants))

    def _run_layer(
        self,
        run: Function,
        is_attention: bool,
        count: Callable[[float], None],
        keys: Any,
        /,
        *arguments: Any,
        **options: Any,
    ) -> Any:
        # The products of a subclass, such as a DTensor, run on parts that autograd does not see.
        if keys.has(_KEYS.Python):
            return run(*arguments, **options)
        products = self._products = []
        try:
            result = run(*arguments, **options)
        finally:
            self._products = None
        if products:
            scores = products[0].flops if is_attention else 0
            missing = scores + sum(flops * constants for flops, constants in products)
            _call_in_backward([result] if is_attention else result, lambda: count(missing))
        return result


def _call_in_backward(outputs: Sequence[torch.Tensor], function: Callable[[], None]) -> None:
    """Calls `function` once in each backward pass that reaches any of `outputs`."""
    passes: set[int] = set()

    def hook(_: Any) -> None:
        if (number := torch._C._current_graph_task_id()) not in passes:
            passes.add(number)
            function()

    for output in outputs:
        if output.grad_fn is not None:
            output.grad_fn.register_prehook(hook)
