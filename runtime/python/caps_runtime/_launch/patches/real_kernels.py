"""Selects deterministic kernels on real GPUs, so that a launched program repeats as on the CPU.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

from collections.abc import Callable

import torch

from ..._executor.devices import prepare_devices
from ..._executor.user_code.determinism import use_deterministic_kernels, watch_nondeterminism
from .hooks import PYTORCH


def install(warn: Callable[[str], None]) -> None:
    def report(operator: str) -> None:
        warn(
            f"PyTorch has no deterministic kernel for {operator}, so the run cannot be repeated, "
            "replayed or forked"
        )

    prepare_devices(slot=0)  # `gpus` has already chosen among them
    watch_nondeterminism(report)
    # This also changes some kernels of the CPU, so leave a program alone until it uses a GPU.
    torch.cuda._lazy_call(lambda: use_deterministic_kernels(torch.device("cuda")))
    # Many scripts let cuDNN choose its kernels by their real times. Make that switch do nothing.
    cudnn = type(torch.backends.cudnn)
    PYTORCH.replace(cudnn, "benchmark", False)
    PYTORCH.replace(torch._C, "_set_cudnn_benchmark", lambda _: None)
