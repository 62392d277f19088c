"""Counts the FLOPs per token of a target model, the large model whose costs a run simulates.

The model runs on PyTorch's meta device, so no tensor is allocated. The count determines the
simulated compute time, unless the scenario gives `target.flops_per_token` or `compute.flops`.
"""

from __future__ import annotations

from typing import Any

import torch
from torch.utils._python_dispatch import TorchDispatchMode

from ._errors import InputError
from ._launch.flops import formulas

_ADVICE = "set target.flops_per_token or compute.flops"


class FlopCounter(TorchDispatchMode):
    """Adds up in `total` the FLOPs of the operators that run within its `with` block."""

    def __init__(self) -> None:
        super().__init__()
        self.total = 0
        self._formulas = {
            getattr(torch.ops.aten, name): formula for name, formula in formulas().items()
        }

    def __torch_dispatch__(
        self, operator: Any, types: Any, arguments: Any = (), options: Any = None
    ) -> Any:
        result = operator(*arguments, **(options or {}))
        if formula := self._formulas.get(operator.overloadpacket):
            self.total += formula(*arguments, out_val=result)
        return result


def flops_per_token(model: torch.nn.Module, length: int) -> float:
    """Return the FLOPs of a forward and a backward pass over `length` token ids, per token.

    Attention counts in full, also under a causal mask, as in the definition of the model FLOPs
    utilization (Chowdhery et al., "PaLM", 2022, appendix B). An encoder and a decoder each get
    `length` tokens.

    Raises:
        InputError: The model cannot run without data.
    """
    counter = FlopCounter()
    try:
        _prepare(model)
        with torch.device("meta"), counter:
            outputs = _forward(model, torch.zeros(1, length, dtype=torch.long))
            leaves = torch.utils._pytree.tree_flatten(outputs)[0]
            sums = (leaf.sum() for leaf in leaves if getattr(leaf, "requires_grad", False))
            sum(sums, torch.zeros(())).backward()
    except Exception as error:
        reason = f"{type(error).__name__}: {error}".splitlines()[0]
        raise InputError(
            f"cannot count FLOPs, because the model does not run on token ids of shape "
            f"[1, {length}] on the meta device ({reason}); {_ADVICE}"
        ) from None
    if counter.total == 0:
        raise InputError(f"the model has no matrix product or convolution to count; {_ADVICE}")
    return counter.total / length


def _prepare(model: Any) -> None:
    """Configure the model so that its forward pass does not depend on the values of tensors."""
    # In evaluation mode, no layer is dropped at random or computed twice.
    model.to("meta").eval()
    if hasattr(getattr(model, "config", None), "use_cache"):
        # Without a cache, transformers reads the values of the positions to find packed sequences.
        model.config.use_cache = True
    if hasattr(model, "set_experts_implementation"):
        # The shapes of the other implementations in transformers depend on the routing.
        model.set_experts_implementation("batched_mm")


def _forward(model: torch.nn.Module, tokens: torch.Tensor) -> Any:
    if getattr(getattr(model, "config", None), "is_encoder_decoder", False):
        return model(input_ids=tokens, decoder_input_ids=tokens)
    return model(tokens)
