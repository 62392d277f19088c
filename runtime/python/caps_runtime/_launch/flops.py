"""Formulas for the FLOPs of PyTorch's operators, for launched programs and target models.

The counts determine the simulated compute time of a script under `caps_runtime launch`, or of the
large model in `[target]`. Only matrix products count, including those of convolutions and
attention, with two FLOPs per multiplication. We do not use the formulas of
`torch.utils.flop_counter`: they ignore the groups of a convolution in its weight gradient, and
differ between versions.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

#: Takes the arguments of an operator, and its result as `out_val`.
Formula = Callable[..., int]


def formulas() -> dict[str, Formula]:
    """Returns the formulas by the name of their ATen operator, if this PyTorch has it."""
    return {name: formula for name, formula in _FORMULAS.items() if hasattr(torch.ops.aten, name)}


def _product(left: Tensor, right: Tensor, *_: Any, **__: Any) -> int:
    return 2 * left.numel() * (right.shape[-1] if right.dim() > 1 else 1)


def _added_product(_: Tensor, *factors: Any, **__: Any) -> int:
    return _product(*factors)


def _grouped_product(left: Tensor, right: Tensor, *_: Any, **__: Any) -> int:
    """Returns the FLOPs of one product per group. The groups divide a factor that is a matrix."""
    return _product(left if right.dim() == 3 or left.dim() == 2 else left[0], right)


def _filter(input: Tensor, weight: Tensor, output: Tensor, is_transposed: bool) -> int:
    """Returns the FLOPs of a convolution's forward pass.

    Groups need no special case, because dimension 1 of the weight has only one group's channels.
    """
    return 2 * (input if is_transposed else output).numel() * weight.shape[1:].numel()


def _convolution(input: Tensor, weight: Tensor, *rest: Any, out_val: Tensor, **_: Any) -> int:
    return _filter(input, weight, out_val, is_transposed=rest[4])


def _convolution_backward(
    gradient: Tensor, input: Tensor, weight: Tensor, *rest: Any, **_: Any
) -> int:
    # `rest[7]` is the operator's `output_mask`. Each gradient costs as much as the forward pass.
    needs_input, needs_weight, _ = rest[7]
    return (needs_input + needs_weight) * _filter(input, weight, gradient, is_transposed=rest[4])


def _recurrent(
    input: Tensor, input_weight: Tensor, state_weight: Tensor, *_: Any, **__: Any
) -> int:
    return 2 * input.shape[:-1].numel() * (input_weight.numel() + state_weight.numel())


def _cudnn_recurrent(
    input: Tensor, mode: int, hidden: int, projected: int, layers: int, *rest: Any
) -> int:
    """Returns the FLOPs of all layers. The weights do not tell them, since autocast flattens those.

    The modes are ReLU, tanh, LSTM and GRU. `projected` is 0 for a network without projections.
    """
    is_bidirectional: bool = rest[3]
    gates, state, directions = (1, 1, 4, 3)[mode], projected or hidden, 1 + is_bidirectional
    inputs = input.shape[-1] + (layers - 1) * directions * state
    weights = hidden * (gates * (inputs + layers * state) + layers * projected)
    return 2 * input.shape[:-1].numel() * directions * weights


def _attention_layer(query: Tensor, key: Tensor, value: Tensor, *_: Any, **__: Any) -> int:
    """Returns the FLOPs of attention and of its query, key, value and output projections."""
    return 8 * query.numel() * query.shape[-1] + _attention(query, key, value)


def _attention(query: Tensor, key: Tensor, value: Tensor, *_: Any, **__: Any) -> int:
    """Returns the FLOPs of Q K^T and of its product with V. Inputs are [..., tokens, width]."""
    return 2 * query.shape[:-1].numel() * key.shape[-2] * (key.shape[-1] + value.shape[-1])


def _attention_backward(
    gradient: Tensor, query: Tensor, key: Tensor, value: Tensor, *_: Any, **__: Any
) -> int:
    """Returns the FLOPs of the backward pass of fused attention.

    Each of the two products has two gradients. The kernel also computes Q K^T again, because the
    forward pass does not keep it.
    """
    return 2 * _attention(query, key, value) + 2 * query.numel() * key.shape[-2]


_FUSED_ATTENTION = (
    "_scaled_dot_product_cudnn_attention",
    "_scaled_dot_product_efficient_attention",
    "_scaled_dot_product_flash_attention",
    "_scaled_dot_product_flash_attention_for_cpu",
)
_FORMULAS: dict[str, Formula] = {
    **dict.fromkeys(("mm", "bmm", "mv", "dot", "_int_mm", "_scaled_mm", "_scaled_mm_v2"), _product),
    "_grouped_mm": _grouped_product,
    **dict.fromkeys(("addmm", "addmm_", "addmv", "addmv_"), _added_product),
    **dict.fromkeys(("addbmm", "addbmm_", "baddbmm", "baddbmm_"), _added_product),
    **dict.fromkeys(("convolution", "_convolution"), _convolution),
    "convolution_backward": _convolution_backward,
    "_addmm_activation": _added_product,
    "_native_multi_head_attention": _attention_layer,
    **dict.fromkeys(_FUSED_ATTENTION, _attention),
    **{f"{name}_backward": _attention_backward for name in _FUSED_ATTENTION},
    "mkldnn_rnn_layer": _recurrent,
    "mkldnn_rnn_layer_backward": lambda *arguments, **_: 2 * _recurrent(*arguments),
    "_cudnn_rnn": lambda input, *rest, **_: _cudnn_recurrent(input, *rest[5:]),
    "_cudnn_rnn_backward": (lambda input, *rest, **_: 2 * _cudnn_recurrent(input, *rest[9:])),
}
