"""Makes `torch.compile` fall back to eager execution in a launched program.

Generated kernels would hide their FLOPs, and the compiler would trace into the launcher.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import torch

from ..._executor.transport.program_wire import Settings
from ..callers import caller, module_of
from .hooks import PYTORCH, Function

#: These modules implement operators, such as flex attention, by tracing, so they keep the real
#: `torch.compile`.
_TRACING_MODULES = ("torch._higher_order_ops", "torch.nn.attention")


def install(settings: Settings, warn: Callable[[str], None]) -> None:
    def compile(original: Function, model: Any = None, **options: Any) -> Any:
        if options.get("disable") or module_of(caller()).startswith(_TRACING_MODULES):
            return original(model, **options)
        # With `compute.measure`, simulated time is real CPU time, which compiling would change.
        if settings.measure:
            warn("torch.compile fell back to eager execution, whose time was measured")
        # Like `compile`, this wraps a module, so checkpoints have the same keys.
        return disable(model)

    disable = PYTORCH.require(torch._dynamo, "disable")
    PYTORCH.wrap(torch, "compile", compile)
