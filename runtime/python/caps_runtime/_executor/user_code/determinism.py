"""Makes a task's operators deterministic on an accelerator, and finds those that cannot be.

Neither of PyTorch's modes does that. The strict one raises an error for an operator without a
deterministic kernel. The one that only warns leaves fused attention nondeterministic, although it
has such a kernel. So executors use the second mode, and switch to the first within attention.
"""

from __future__ import annotations

import contextlib
import functools
import re
import sys
import warnings
from collections.abc import Callable, Iterator
from typing import Any

import torch

from . import adaptive_pooling

#: Matches PyTorch's warnings, and captures the operator.
_WARNING = re.compile(r"(.+?) (?:does not have a |defaults to a non-)deterministic ")
#: These have a deterministic kernel, but take it only in strict mode.
_ATTENTION = ("_flash_attention_backward", "_efficient_attention_backward")


def use_deterministic_kernels(device: torch.device) -> None:
    """Call this after the task is built. If that has turned strict mode on, it stays on."""
    # TorchScript's optimizer changes a scripted function's rounding after a few calls.
    torch._C._set_graph_executor_optimize(False)
    if device.type == "cpu":
        return
    if not torch.are_deterministic_algorithms_enabled():
        torch.use_deterministic_algorithms(True, warn_only=True)
    torch.utils.deterministic.fill_uninitialized_memory = False  # type: ignore[attr-defined]
    torch.backends.cudnn.benchmark = False  # each executor would choose kernels by its timings
    torch.backends.cuda.enable_cudnn_sdp(False)  # strict mode avoids cuDNN's attention too
    _replace_kernels(torch._C._dispatch_key_for_device(device.type))
    if "torch._dynamo" in sys.modules:
        _compile_each_shape()


def watch_nondeterminism(found: Callable[[str], None]) -> None:
    """Calls `found` with an operator's name, in place of each of PyTorch's warnings about it."""
    show_other = warnings.showwarning

    def show(message: Warning | str, *details: Any, **keywords: Any) -> None:
        if match := _WARNING.match(str(message)):
            found(match[1])
        else:
            show_other(message, *details, **keywords)

    warnings.showwarning = show
    warnings.filterwarnings("always", _WARNING.pattern)


@contextlib.contextmanager
def without_tf32() -> Iterator[None]:
    """Computes float32 in full precision. By default, cuDNN rounds its inputs to 10 bits."""
    matmul, cudnn = torch.backends.cuda.matmul, torch.backends.cudnn
    operators: list[Any] = [matmul, cudnn.conv, cudnn.rnn]  # type: ignore[attr-defined]
    with contextlib.ExitStack() as undo:
        for operator in operators:
            undo.callback(setattr, operator, "fp32_precision", operator.fp32_precision)
        # PyTorch has a second set of switches, and refuses to read one that contradicts the first.
        libraries: list[Any] = [matmul, cudnn]
        for library in libraries:
            with contextlib.suppress(RuntimeError):
                if library.allow_tf32:
                    library.allow_tf32 = False
                    undo.callback(setattr, library, "allow_tf32", True)
        for operator in operators:
            operator.fp32_precision = "ieee"
        yield


@functools.cache  # PyTorch removes the kernels of a library that is no longer referenced
def _replace_kernels(dispatch_key: str) -> torch.library.Library:
    library = torch.library.Library("aten", "IMPL")
    replace = functools.partial(library.impl, dispatch_key=dispatch_key, allow_override=True)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # that a kernel is overridden
        for name, kernel in adaptive_pooling.KERNELS.items():
            replace(name, kernel)
        for name in _ATTENTION:
            if torch._C._dispatch_has_kernel_for_dispatch_key(f"aten::{name}", dispatch_key):
                original = torch.library.get_kernel(f"aten::{name}", dispatch_key)
                replace(name, _in_strict_mode(original), with_keyset=True)
    return library


def _in_strict_mode(original: Any) -> Callable[..., Any]:
    def kernel(*arguments: Any, **keywords: Any) -> Any:
        is_on = torch.are_deterministic_algorithms_enabled()
        only_warns = torch.is_deterministic_algorithms_warn_only_enabled()
        torch._C._set_deterministic_algorithms(True, warn_only=False)
        try:
            return original.call_boxed(*arguments, **keywords)
        finally:
            torch._C._set_deterministic_algorithms(is_on, warn_only=only_warns)

    return kernel


def _compile_each_shape() -> None:
    """Keeps the kernels of ``torch.compile`` from depending on an executor's earlier batches.

    By default, the second shape leads to kernels for all shapes, which are tuned for that one.
    """
    config = torch._dynamo.config
    config.automatic_dynamic_shapes = False
    config.recompile_limit = max(config.recompile_limit, config.accumulated_recompile_limit)
    # Every executor would repeat this advice.
    warnings.filterwarnings("ignore", "TensorFloat32 tensor cores for float32 matrix")
