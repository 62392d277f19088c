"""Shows a launched program its part of this machine's real GPUs.

A program names its GPU by an index, such as "cuda:0" or LOCAL_RANK, which is the same in many of
its processes. Each process therefore gets its own CUDA_VISIBLE_DEVICES, as from Slurm or Ray.
"""

from __future__ import annotations

import os

import torch

from .._executor.transport.program_wire import Settings

_VARIABLE = "CUDA_VISIBLE_DEVICES"
#: The original, which waits only in real time.
_synchronize = torch.cuda.synchronize
#: The value that `show_assigned_gpus` has given the variable.
_assignment: str | None = None


def show_assigned_gpus(
    settings: Settings, user: str, local_rank: int = 0, local_size: int = 1
) -> None:
    """Leaves one GPU visible for each rank of the simulated host, as far as the GPUs suffice.

    The one with the index `local_rank` is that of `settings.device_slot`. The assignment is printed
    with the name `user` when the program first uses CUDA. Call this before the program's code.
    """
    global _assignment
    if settings.emulate_cuda:
        return _hide_gpus()
    if not (visible := _visible_gpus()):
        return
    first = settings.device_slot - local_rank
    shown = [visible[(first + index) % len(visible)] for index in range(local_size)]
    os.environ[_VARIABLE] = _assignment = ",".join(shown[: len(visible)])
    line = f"{user} has {_VARIABLE}={_assignment}"
    torch.cuda._lazy_call(lambda: print(line, flush=True))


def has_real_gpus() -> bool:
    """Whether `show_assigned_gpus` has shown any."""
    return _assignment is not None


def environment_without_assignment() -> dict[str, str]:
    """Returns this process's environment for another one, which must keep its own GPUs.

    If the program has chosen GPUs itself, or hidden them, that choice is included.
    """
    return dict(entry for entry in os.environ.items() if entry != (_VARIABLE, _assignment))


def wait_for_kernels() -> None:
    """Waits in real time for all streams of the real GPUs that this process has used."""
    if torch.cuda.is_initialized():
        is_used = torch._C._cuda_hasPrimaryContext  # type: ignore[attr-defined]
        for index in filter(is_used, range(torch.cuda.device_count())):
            _synchronize(index)


def _hide_gpus() -> None:
    """Makes PyTorch's C++ find no GPU, so that an emulation is the same on every machine.

    The driver reads the variable only once, so the program may still see another value.
    """
    value = os.environ.get(_VARIABLE)
    os.environ[_VARIABLE] = ""
    torch.cuda.is_available()
    if value is None:
        del os.environ[_VARIABLE]
    else:
        os.environ[_VARIABLE] = value


def _visible_gpus() -> list[str]:
    """Returns the numbers or UUIDs of the GPUs that this process could use."""
    if not torch.backends.cuda.is_built():
        return []
    # Counting may start the driver, which reads the variable only once. So count in a child.
    if not (child := os.fork()):
        count = 0
        try:
            count = torch.cuda.device_count()
        finally:
            os._exit(count)
    count = os.WEXITSTATUS(os.waitpid(child, 0)[1])
    if _VARIABLE in os.environ:
        return os.environ[_VARIABLE].split(",")[:count]
    return list(map(str, range(count)))
