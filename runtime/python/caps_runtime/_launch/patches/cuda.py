"""Makes `torch.cuda` report GPUs, for `--emulate-cuda`.

Calls from within PyTorch still find no GPU, so PyTorch takes its CPU paths. The module
`cuda_tensors` emulates the devices of tensors. `hooks.PYTORCH` applies the patches, and names the
PyTorch versions on which they were tested.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import inspect
import sys
import warnings
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import torch
import torch.distributed as dist

from ..callers import caller, is_called_by_pytorch, package_of
from ..generators import GPU
from ..locations import Locations
from ..sync_batch_norm import sync_batch_norm
from . import cuda_autocast, cuda_random, cuda_tensors
from .child.sitecustomize import AfterImport
from .cuda_tensors import on_cpu
from .hooks import PYTORCH, Function, stand_in

_CARD = SimpleNamespace(
    name="emulated GPU", major=8, minor=0, total_memory=80 << 30, multi_processor_count=108
)
#: The functions of `torch.cuda` that do nothing, and those that return 0.
_IGNORED = (
    "_lazy_init empty_cache init ipc_collect reset_accumulated_memory_stats "
    "reset_max_memory_allocated reset_max_memory_cached reset_peak_memory_stats "
    "set_per_process_memory_fraction set_stream synchronize"
)
_ZERO = "max_memory_allocated max_memory_reserved memory_allocated memory_reserved utilization"


class Event:
    """Replaces `torch.cuda.Event`. `gpu_timing` adds the simulated time.

    All emulated work is synchronous, so an event is complete as soon as it is recorded.
    """

    def __init__(self, *_: Any, **__: Any) -> None:
        pass

    def elapsed_time(self, end_event: Event) -> float:
        raise RuntimeError("both events must be recorded before calculating elapsed time")

    def query(self, *_: Any, **__: Any) -> bool:
        return True

    record = synchronize = wait = query


class Stream(contextlib.nullcontext):
    """Replaces `torch.cuda.Stream`. It does nothing, because all emulated work is synchronous."""

    device, cuda_stream = torch.device("cuda"), 0

    def __init__(self, *_: Any, **__: Any) -> None:
        super().__init__(self)

    def record_event(self, event: Event | None = None) -> Event:
        return event or Event()

    query = synchronize = wait_event = wait_stream = Event.query


def install(gpus: int, warn: Callable[[str], None]) -> None:
    """Installs the whole CUDA emulation, for a host with `gpus` devices."""
    current = 0

    def set_device(device: Any) -> None:
        nonlocal current
        current = device if isinstance(device, int) else torch.device(device).index or 0

    for name in ("set_device", "set_device_index", "set_device_idx"):
        present(name, set_device)
    for name in ("current_device", "current_device_index", "current_device_idx"):
        present(name, lambda: current)
    _present_machine(gpus)
    _present_streams()
    cuda_autocast.install()
    _keep_parallelism_on_cpu()
    locations = Locations(warn)
    cuda_tensors.install(locations, lambda: current)
    cuda_random.install(locations)


def present(name: str, emulated: Function, internal: Function | None = None) -> None:
    """Emulates a function or class of `torch.cuda` and `torch.accelerator`, where it exists.

    The program's calls go to `emulated`. PyTorch's own calls must still find no GPU, so they go to
    `internal`, or else to the original.
    """

    def call(original: Function, /, *arguments: Any, **options: Any) -> Any:
        function = (internal or original) if is_called_by_pytorch() else emulated
        return function(*arguments, **options)

    for owner in (torch.cuda, torch.accelerator):
        if isinstance(original := getattr(owner, name, None), type):
            kinds = [emulated] if isinstance(emulated, type) else []
            setattr(owner, name, stand_in(original, functools.partial(call, original), *kinds))
        elif original:
            PYTORCH.wrap(owner, name, call)


def _constant(value: Any) -> Function:
    return lambda *_, **__: value


def _present_machine(gpus: int) -> None:
    """Gives fixed answers to queries about devices and memory, and turns profiling off."""
    answers = {
        "get_device_capability": (_CARD.major, _CARD.minor),
        "get_device_name": _CARD.name,
        "get_device_properties": _CARD,
        "is_bf16_supported": True,
        "is_current_stream_capturing": False,
        "mem_get_info": (_CARD.total_memory,) * 2,
        "memory_stats": collections.defaultdict(int),
        "memory_summary": "",
        **dict.fromkeys(_IGNORED.split()),
        **dict.fromkeys(_ZERO.split(), 0),
    }
    for name, value in answers.items():
        present(name, _constant(value))
    present("is_available", _constant(True), _constant(False))
    present("device_count", _constant(gpus), _constant(0))
    present("current_accelerator", _constant(torch.device("cuda")), _constant(None))
    PYTORCH.replace(torch.cuda, "default_generators", (GPU,) * gpus)
    for name in ("start", "stop"):
        PYTORCH.replace(torch.cuda.profiler, name, _constant(None))
    PYTORCH.replace(torch.autograd.profiler, "emit_nvtx", _constant(contextlib.nullcontext()))
    for name in ("mark", "range_pop", "range_push"):
        PYTORCH.replace(torch.cuda.nvtx, name, _constant(0))
    PYTORCH.wrap(dist, "is_nccl_available", lambda real: package_of(caller()) != "torch" or real())
    warnings.filterwarnings("ignore", "'pin_memory' argument is set as true")


def _present_streams() -> None:
    default = Stream()

    def skip(original: Function, /, *arguments: Any, **options: Any) -> Any:
        return original(*arguments, **options) if is_called_by_pytorch() else True

    for name in ("query", "record", "synchronize", "wait"):
        PYTORCH.wrap(torch.Event, name, skip)
    present("Event", Event)
    present("Stream", Stream)
    torch.cuda.Stream.priority_range = _constant((0, -1))  # type: ignore[method-assign]
    for name in ("current_stream", "default_stream"):
        present(name, _constant(default))
    for name in ("stream", "device", "device_index", "device_of"):
        present(name, _constant(contextlib.nullcontext()))


def _map_arguments(owner: Any, name: str, **maps: Function) -> None:
    """Applies a function to each named argument, however the caller passes it."""
    signature = inspect.signature(PYTORCH.require(owner, name))

    def call(original: Function, /, *arguments: Any, **options: Any) -> Any:
        bound = signature.bind(*arguments, **options)
        for key in maps.keys() & bound.arguments.keys():
            bound.arguments[key] = maps[key](bound.arguments[key])
        return original(*bound.args, **bound.kwargs)

    PYTORCH.wrap(owner, name, call)


def _keep_parallelism_on_cpu() -> None:
    """Removes the GPUs from the arguments of DDP, FSDP, pipelines and process groups."""
    none, parallel = _constant(None), torch.nn.parallel

    def scatter(devices: Any, sizes: Any, dim: int, tensor: torch.Tensor) -> Any:
        return tensor.split(sizes, dim) if sizes else tensor.chunk(len(devices), dim)

    def map_fsdp(module: Any) -> None:
        sharded = module.FullyShardedDataParallel
        _map_arguments(sharded, "__init__", device_id=_constant(torch.device("cpu")))

    def map_stage(module: Any) -> None:
        _map_arguments(module.PipelineStage, "__init__", device=_constant(torch.device("cpu")))

    _map_arguments(
        parallel.DistributedDataParallel, "__init__", device_ids=none, output_device=none
    )
    _map_arguments(dist, "init_process_group", device_id=none)
    _map_arguments(dist, "new_group", device_id=none)
    _map_arguments(dist, "barrier", device_ids=none)
    PYTORCH.replace(parallel._functions.Scatter, "apply", scatter)
    if mesh := sys.modules.get("torch.distributed.device_mesh"):
        _map_arguments(mesh.DeviceMesh, "__init__", device_type=on_cpu)
    AfterImport("torch.distributed.fsdp", map_fsdp)
    AfterImport("torch.distributed.pipelining", map_stage)
    # SyncBatchNorm has only GPU kernels.
    PYTORCH.replace(torch.nn.SyncBatchNorm, "forward", sync_batch_norm)
    PYTORCH.replace(parallel.DistributedDataParallel, "_passing_sync_batchnorm_handle", none)
