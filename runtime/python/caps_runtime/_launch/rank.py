"""Runs a script as `torchrun` would, with the node as its backend."""

from __future__ import annotations

import atexit
import collections
import contextlib
import functools
import gc
import inspect
import io
import os
import sys
import threading
from collections.abc import Iterator
from datetime import timedelta
from types import ModuleType
from typing import Any, NoReturn

import torch
import torch.distributed as dist
from torch.distributed import distributed_c10d

from .._worker.errors import TaskError
from .._worker.sources import SOURCES
from .._worker.wire import Channel
from .node import Node
from .process_group import ProcessGroup
from .settings import Settings
from .work import PendingWork, Work


def run_rank(channel: Channel, settings: Settings) -> None:
    """Returns when the script has ended. Raises its exception, or `TaskError` for an exit code."""
    node = Node(channel, settings)
    pending = PendingWork(node)
    _set_environment(settings)
    _replace_backends(pending)
    _hide_from_compiler()
    _replace_rendezvous(settings)
    _refuse_other_launchers()
    settings.seed_generators()
    sys.argv = [settings.path, *settings.arguments]
    SOURCES.enter(os.path.dirname(settings.path))
    # Unlike with `runpy`, the module outlives the script, as exit handlers and open files need.
    main = sys.modules["__main__"] = ModuleType("__main__")
    main.__file__ = settings.path
    try:
        SOURCES.execute(settings.path, main)
    except SystemExit as exit:
        if exit.code:
            raise TaskError(f"the script called sys.exit({exit.code!r})") from None
    _finish_like_the_interpreter()
    pending.finish_collectives()
    node.exit(uncounted_steps=node.meter.backward_passes - node.steps)


def _set_environment(settings: Settings) -> None:
    """Each rank has a host of its own, so it uses device 0."""
    rank, size = settings.node, settings.nodes
    variables = {"LOCAL_RANK": 0, "LOCAL_WORLD_SIZE": 1, "ROLE_NAME": "default"}
    for scope in ("", "GROUP_", "ROLE_"):
        variables |= {f"{scope}RANK": rank, f"{scope}WORLD_SIZE": size}
    variables |= {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": 29500, "TORCHELASTIC_RUN_ID": "none"}
    variables |= {"TORCHELASTIC_RESTART_COUNT": 0, "TORCHELASTIC_MAX_RESTARTS": 0}
    os.environ.update({name: str(value) for name, value in variables.items()})


def _replace_backends(pending: PendingWork) -> None:
    """Makes every new group ours, while `get_backend` names the one that the script asked for."""
    counts: collections.Counter[tuple[int, ...]] = collections.Counter()

    def create(options: Any, _: Any) -> ProcessGroup:
        nodes = tuple(options.global_ranks_in_group or range(options.group_size))
        counts[nodes] += 1
        options.store.set_timeout(timedelta(seconds=1))  # no other rank could set a key
        return ProcessGroup(pending, nodes, options.group_rank, counts[nodes])

    register = dist.Backend.register_backend
    has_devices = "devices" in inspect.signature(register).parameters
    register(
        "caps", create, extended_api=True, **({"devices": ["cpu", "cuda"]} if has_devices else {})
    )
    new_group = distributed_c10d._new_process_group_helper

    @functools.wraps(new_group)
    def new_simulated_group(
        size: int, rank: int, ranks: Any, backend: str, *rest: Any, **options: Any
    ) -> Any:
        if backend == "mpi":
            _refuse("the MPI backend; ask for gloo")
        result = new_group(size, rank, ranks, "caps", *rest, **options)
        group = result[0] if isinstance(result, tuple) else result
        if group in (groups := distributed_c10d._pg_map):
            groups[group] = "gloo" if backend == "undefined" else backend, groups[group][1]
        return result

    distributed_c10d._new_process_group_helper = new_simulated_group
    distributed_c10d._maybe_attach_flight_recorder = lambda *_, **__: None  # needs a C++ backend


def _hide_from_compiler() -> None:
    """`torch.compile` must not trace into the backend, which is usually C++."""
    if disable := getattr(getattr(torch, "compiler", None), "disable", None):
        for owner in (ProcessGroup, Work):
            for name, method in list(vars(owner).items()):
                if inspect.isfunction(method) and not name.startswith("_"):
                    setattr(owner, name, disable(method))


def _replace_rendezvous(settings: Settings) -> None:
    def rendezvous(url: str, rank: int = -1, size: int = -1, **_: Any) -> Iterator[Any]:
        if rank not in (-1, settings.node) or size not in (-1, settings.nodes):
            raise TaskError(
                f"init_process_group asks for rank {rank} of {size}, but this is rank "
                f"{settings.node} of nodes.count = {settings.nodes}; use RANK and WORLD_SIZE"
            )
        yield dist.HashStore(), settings.node, settings.nodes

    distributed_c10d.rendezvous = rendezvous
    distributed_c10d._store_based_barrier = lambda *_, **__: None


def _refuse_other_launchers() -> None:
    """Their processes would communicate outside the simulation."""
    advice = "; launch starts the ranks, as torchrun does"
    for name in ("spawn", "start_processes"):
        setattr(torch.multiprocessing, name, _refusing(f"torch.multiprocessing.{name}{advice}"))
    if rpc := sys.modules.get("torch.distributed.rpc"):
        rpc.init_rpc = _refusing("torch.distributed.rpc")


def _refusing(what: str) -> Any:
    return lambda *_, **__: _refuse(what)


def _refuse(what: str) -> NoReturn:
    raise NotImplementedError(f"caps_runtime launch does not support {what}")


def _finish_like_the_interpreter() -> None:
    """Lets threads and exit handlers save their results before the run ends."""
    threading._shutdown()
    atexit._run_exitfuncs()
    for x in gc.get_objects():
        if issubclass(type(x), io.IOBase):
            with contextlib.suppress(ValueError, OSError):  # it is closed, or only for reading
                x.flush()
    with contextlib.suppress(ValueError):
        sys.__stdout__.flush()
