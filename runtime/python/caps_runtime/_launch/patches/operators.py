"""Counts the FLOPs of a launched program's operators, from which its simulated time follows.

Each operator with a formula gets a kernel for BackendSelect, the last dispatch key before the
device's. Unlike a dispatch mode, this leaves all other operators at full speed, applies to every
thread, and sees the local shards of a DTensor.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import threading
from collections.abc import Callable
from typing import Any

import torch

from ..flops import Formula, formulas
from ..work_meter import WorkMeter
from .fused_layers import FusedLayers
from .hooks import PYTORCH, Function

_C = torch._C
_SPARSE_LAYOUTS = (torch.sparse_coo, torch.sparse_csr, torch.sparse_csc)
#: PyTorch removes the kernels of a library that is no longer referenced.
_libraries: list[torch.library.Library] = []


class _Nesting(threading.local):
    #: Set while a counted operator runs. Its formula already covers the operators that it calls.
    is_in_operator = False


def install(meter: WorkMeter, is_simulated: Callable[[], bool], emulates_cuda: bool) -> None:
    """Reports to `meter` the operators of the threads for which `is_simulated` holds."""
    nesting, layers = _Nesting(), FusedLayers()
    later = PYTORCH.require(_C, "_dispatch_keyset_full_after")(_C.DispatchKey.BackendSelect)

    def kernel(
        execute: Function,
        name: str,
        formula: Formula,
        keys: Any,
        /,
        *arguments: Any,
        **options: Any,
    ) -> Any:
        tensors = _tensors_in(arguments)
        # Meta tensors compute nothing, and the formulas do not apply to nested tensors.
        if (
            nesting.is_in_operator
            or keys.has(_C.DispatchKey.Meta)
            or any(tensor.is_nested for tensor in tensors)
        ):
            return execute(keys & later, *arguments, **options)
        nesting.is_in_operator = True
        try:
            result = execute(keys & later, *arguments, **options)
        finally:
            nesting.is_in_operator = False
        if is_simulated():
            options.pop("out", None)
            flops = formula(*arguments, **options, out_val=result) * _density(tensors)
            meter.count(flops, _records_gradients(tensors, meter))
            layers.note_operator(name, flops, tensors)
        else:
            meter.warn("a thread outside the simulation computed, which took no simulated time")
        return result

    def count_in_backward(flops: float) -> None:
        if is_simulated():
            meter.count(flops, records_gradients=False)

    _libraries.append(library := PYTORCH.require(torch.library, "Library")("aten", "IMPL"))
    for name, formula in formulas().items():
        packet = getattr(torch.ops.aten, name)
        for overload in (
            getattr(packet, variant)
            for variant in ("default", "out", "dtype", "dtype_out")
            if variant in packet.overloads()
        ):
            counted = functools.partial(kernel, overload.redispatch, name, formula)
            library.impl(overload, counted, "BackendSelect", with_keyset=True)
    layers.install(library, "AutogradCPU" if emulates_cuda else "AutogradCUDA", count_in_backward)


def _tensors_in(arguments: tuple[Any, ...]) -> list[torch.Tensor]:
    """Includes those in lists, as which cuDNN takes the weights of a recurrent layer."""
    return [
        item
        for argument in arguments
        for item in (argument if type(argument) is list else (argument,))
        if isinstance(item, torch.Tensor)
    ]


def _density(tensors: list[torch.Tensor]) -> float:
    """Returns the fraction of stored elements in the sparsest operand; 1 if all are dense."""
    sparse = (tensor for tensor in tensors if tensor.layout in _SPARSE_LAYOUTS)
    return min((tensor._nnz() / max(1, tensor.numel()) for tensor in sparse), default=1)


def _records_gradients(tensors: list[torch.Tensor], meter: WorkMeter) -> bool:
    """Whether an operator is part of a forward pass of training, unlike evaluation and set-up.

    All FLOPs take simulated time. The meter needs this only to tell which belong to training steps.
    """
    # Within an autograd.Function, such as a checkpoint, both modes of autograd are off.
    is_in_function = not _C._is_fwd_grad_enabled()
    if torch.is_inference_mode_enabled() or not (torch.is_grad_enabled() or is_in_function):
        return False
    return meter.has_optimizer or any(tensor.requires_grad for tensor in tensors)
