"""All changes that the launcher makes to other libraries.

Each module names the versions that it was tested on. It replaces functions through
`hooks.Library`, so a version that lacks one of them is refused before the program starts.
"""

from __future__ import annotations

from collections.abc import Callable

import torch

from ..._executor.transport.program_wire import Settings
from ..gpus import has_real_gpus
from ..node import Node
from ..work_meter import WorkMeter
from . import (
    bypasses,
    clocks,
    compiler,
    cuda,
    entropy,
    failures,
    files,
    gpu_timing,
    operators,
    real_kernels,
    real_random,
    threads,
    training,
)


def install_for_node(node: Node, gpus: int) -> Callable[[], None]:
    """Patches the process of a rank or of a Flower server.

    Returns a function to call when the program has ended. That function fails the run if a pool's
    task or a child process failed unnoticed.
    """
    install_machine(node.settings, node.warn, gpus)
    bypasses.install(node)
    files.install(node.files, node.warn)
    clocks.install(node.now, node.sleep, node.scheduler.has_turn, node.warn)
    threads.install(node)
    return failures.install(node.settings, lambda text: node.fail(text) if Node.current else None)


def install_machine(settings: Settings, warn: Callable[[str], None], gpus: int) -> None:
    """Installs the patches that every process needs. Flower's client processes have no `Node`."""
    compiler.install(settings, warn)
    entropy.install(warn)
    if settings.emulate_cuda:
        cuda.install(gpus, warn)
        gpu_timing.install(cuda.Event, cuda.Stream)
    elif has_real_gpus():
        gpu_timing.install(torch.cuda.Event, torch.cuda.Stream)
        real_kernels.install(warn)
        real_random.install()


def install_meter(meter: WorkMeter, settings: Settings, is_simulated: Callable[[], bool]) -> None:
    """Reports the work of the threads for which `is_simulated` holds.

    Simulated time follows from the operators' FLOPs, unless it is measured as CPU time.
    """
    training.install(meter, is_simulated)
    if not settings.measure:
        operators.install(meter, is_simulated, settings.emulate_cuda)
