"""Loss scaling (Micikevicius et al. 2018), which keeps small gradients within float16's range.

Unlike ``torch.amp.GradScaler``, it has no state and skips no step: the scale depends only on the
weights and the batch, so any executor computes the same gradient. The task's executor uses it for a
``Task.loss`` that computes in float16. A custom ``Task.step`` gets no scaling, only a warning.
"""

from __future__ import annotations

import gc
import itertools
import sys
from typing import Any

import torch

from ..devices import read_scalars
from ..errors import TaskError
from ..model.vectors import Gradients, SharedVectors

#: Powers of two, which scale exactly. The first is GradScaler's initial scale.
SCALES = tuple(2.0**exponent for exponent in range(16, -9, -3))

UNSCALED_STEP = (
    "Task.step computes in float16 without loss scaling, so small gradients may round to zero; "
    "use bfloat16, or scale the loss by a constant and unscale the gradients in the step"
)


def uses_float16(model: torch.nn.Module, nodes: list[Any]) -> bool:
    """Whether a model's parameters, or the autograd `nodes` of its loss, are in float16."""
    gradients = (metadata for node in nodes for metadata in node._input_metadata)
    return any(
        tensor.dtype == torch.float16 for tensor in itertools.chain(model.parameters(), gradients)
    )


def refuse_grad_scaler() -> None:
    """Raises `TaskError` if the dry runs have used a ``GradScaler`` that is enabled."""
    scalers = (item for item in gc.get_objects() if issubclass(type(item), torch.amp.GradScaler))
    if any(scaler.is_enabled() and scaler._scale is not None for scaler in scalers):
        raise TaskError(
            "Task.step uses a GradScaler, whose scale all nodes of an executor would share; use "
            'Task.loss with task.autocast = "float16", which scales the loss, or use bfloat16'
        )


def allow_repeated_backward() -> None:
    """Keeps the backward pass of ``torch.compile`` from overwriting what the forward one saved."""
    if config := sys.modules.get("torch._functorch.config"):
        config.donated_buffer = False  # type: ignore[attr-defined]


def scaled_backward(
    loss: torch.Tensor, model: torch.nn.Module, vectors: SharedVectors
) -> Gradients:
    """Returns the unscaled gradient from the largest scale that does not overflow.

    Only the backward pass is repeated. If no scale helps, the gradient is not finite, which the
    runtime reports as divergence.
    """
    if any(
        parameter.grad is not None for parameter in model.parameters() if parameter.requires_grad
    ):
        raise TaskError(
            "Task.loss calls backward(), which bypasses the loss scaling of float16; "
            "return the sum of the losses instead"
        )
    scales = (
        [scale for scale in SCALES if scale <= torch.finfo(loss.dtype).max]
        if loss.isfinite()
        else [1.0]
    )
    state = vectors.buffers.copies()
    for attempt, scale in enumerate(scales):
        if attempt > 0:  # activation checkpointing updates buffers in each backward pass
            vectors.clear_gradients()
            vectors.buffers.assign(state)
        loss.backward(torch.full_like(loss, scale), retain_graph=True)
        gradients = vectors.take_gradients()
        finite = [
            gradient.div_(scale).isfinite().all()
            for gradient in gradients.values()
            if gradient is not None
        ]
        if all(read_scalars(finite)):
            break
    return gradients
