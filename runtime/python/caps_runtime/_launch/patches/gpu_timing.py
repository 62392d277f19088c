"""Puts the events and the `synchronize` of a real or an emulated GPU into simulated time.

This concerns only the program's calls. PyTorch's own merely order the kernels of a real GPU.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, NoReturn

import torch

from ..callers import is_called_by_pytorch
from .hooks import PYTORCH, Function


def install(cuda_event: type, cuda_stream: type) -> None:
    """Takes the classes whose instances the program gets from `torch.cuda`."""
    _time_events((cuda_event, torch.Event), (cuda_stream, torch.Stream))
    PYTORCH.replace(torch.cuda.CUDAGraph, "__new__", staticmethod(_refuse_graph))


def call_on_synchronize(wait: Callable[[], None]) -> None:
    """Calls `wait` whenever the program waits for its whole GPU."""

    def synchronize(original: Function, /, *arguments: Any, **options: Any) -> None:
        if not is_called_by_pytorch():
            wait()
        original(*arguments, **options)

    for owner in (torch.cuda, torch.accelerator):
        PYTORCH.wrap(owner, "synchronize", synchronize)


def _time_events(events: tuple[type, ...], streams: tuple[type, ...]) -> None:
    """Gives an event the simulated time of its `record`, which includes all earlier work."""
    # By the event's address, which a later one reuses. `torch.Event` cannot have attributes.
    seconds: dict[int, float] = {}

    def stamped(event: Any) -> Any:
        if is_called_by_pytorch():
            seconds.pop(id(event), None)
        else:
            seconds[id(event)] = time.perf_counter()
        return event

    def record(original: Function, event: Any, /, *arguments: Any, **options: Any) -> None:
        original(event, *arguments, **options)
        stamped(event)

    def record_event(original: Function, /, *arguments: Any, **options: Any) -> Any:
        return stamped(original(*arguments, **options))

    def elapsed_time(original: Function, event: Any, end_event: Any) -> float:
        if id(event) in seconds and id(end_event) in seconds:
            return 1000 * (seconds[id(end_event)] - seconds[id(event)])
        return original(event, end_event)

    for event in events:
        PYTORCH.wrap(event, "record", record)
        PYTORCH.wrap(event, "elapsed_time", elapsed_time)
    for stream in streams:
        PYTORCH.wrap(stream, "record_event", record_event)


def _refuse_graph(*_: Any, **__: Any) -> NoReturn:
    raise NotImplementedError(
        "caps_runtime launch does not support CUDA graphs, because it cannot count the work of "
        "their replays; run the step without a graph"
    )
