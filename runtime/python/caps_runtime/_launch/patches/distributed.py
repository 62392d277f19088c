"""Patches `torch.distributed`, so that a launched script uses the simulated network.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import collections
import inspect
import os
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any

import torch
import torch.distributed as dist
from torch.distributed import distributed_c10d as c10d

from ..node import Node
from ..process_group import ProcessGroup
from ..work import PendingWork
from . import gpu_timing
from .child.sitecustomize import refusal
from .hooks import PYTORCH, Function


def install(pending: PendingWork, on_init: Callable[[], None]) -> None:
    """Installs the patches. `on_init` is called whenever the program creates its default group."""
    _replace_backends(pending, on_init)
    _replace_rendezvous(pending.node)
    gpu_timing.call_on_synchronize(pending.synchronize_gpu)
    for owner in (dist, c10d):
        PYTORCH.replace(owner, "is_mpi_available", lambda: True)
        PYTORCH.replace(owner, "split_group", _split_group)
    vars(c10d)["_maybe_attach_flight_recorder"] = lambda *_, **__: None  # needs a C++ backend


def _replace_backends(pending: PendingWork, on_init: Callable[[], None]) -> None:
    """Registers the backend "caps", and uses it for every group that the script creates.

    `get_backend` and `get_backend_config` still return the backend that the script asked for.
    """
    node, process = pending.node, os.getpid()
    counts: collections.Counter[tuple[int, ...]] = collections.Counter()
    groups, requested = PYTORCH.require(c10d, "_pg_map"), ""
    configs = PYTORCH.require(c10d, "_pg_backend_config")
    is_emulated = node.settings.emulate_cuda

    def has_gpu() -> bool:
        """This starts the driver, which forked children then cannot use. NCCL would do so too."""
        return is_emulated or torch.cuda.is_available()

    def create(options: Any, _: Any) -> ProcessGroup:
        nodes = tuple(options.global_ranks_in_group or range(options.group_size))
        # Ranks create their groups in the same order, so this number tells apart groups with the
        # same members without any communication.
        counts[nodes] += 1
        options.store.set_timeout(timedelta(seconds=1))  # no other rank could set a key
        # A name such as "cpu:gloo,cuda:nccl" has a backend for each device.
        preferred = ("nccl", "gloo") if "nccl" in requested and has_gpu() else ("gloo", "nccl")
        backend = next((name for name in preferred if name in requested), requested)
        is_on_gpu = requested in ("nccl", "cuda:nccl") and not is_emulated and has_gpu()
        device_type = "cuda" if is_on_gpu else "cpu"
        return ProcessGroup(pending, nodes, options.group_rank, counts[nodes], backend, device_type)

    def new_group(
        original: Function,
        size: int,
        rank: int,
        ranks: Any,
        backend: str,
        store: Any,
        *rest: Any,
        **options: Any,
    ) -> Any:
        nonlocal requested
        # A forked child of the script has no simulated node, and so cannot be a rank.
        if os.getpid() != process:
            node.fail(refusal())
        if not dist.is_initialized():
            if backend == "mpi":  # it has no rendezvous
                size, rank, store = node.settings.nodes, node.settings.node, dist.HashStore()
            _check_rank(node, rank, size)
            on_init()
        # Create the group with our backend, but record the requested name for `get_backend`.
        requested = backend if backend != "undefined" else "nccl" if has_gpu() else "gloo"
        result = original(size, rank, ranks, "caps", store, *rest, **options)
        group = result[0] if isinstance(result, tuple) else result
        if group in groups:
            groups[group] = requested, groups[group][1]
            configs[group] = str(c10d.BackendConfig(dist.Backend(requested)))
        return result

    register = PYTORCH.require(dist.Backend, "register_backend")
    has_devices = "devices" in inspect.signature(register).parameters
    register(
        "caps", create, extended_api=True, **({"devices": ["cpu", "cuda"]} if has_devices else {})
    )
    PYTORCH.wrap(c10d, "_new_process_group_helper", new_group)


def _split_group(
    parent_pg: Any = None,
    split_ranks: list[list[int]] | None = None,
    timeout: timedelta | None = None,
    pg_options: Any = None,
    group_desc: str | None = None,
    backend: str | None = None,
) -> Any:
    """Replaces `split_group`, which needs a C++ backend. The ranks count within `parent_pg`."""
    members = dist.get_process_group_ranks(parent_pg or dist.group.WORLD)
    listed = [rank for ranks in split_ranks or () for rank in ranks]
    is_valid = len(set(listed).intersection(range(len(members)))) == len(listed)
    if not split_ranks or not all(split_ranks) or not is_valid:
        raise ValueError(
            f"split_group: expected non-empty lists of different ranks below {len(members)}, "
            f"found {split_ranks}"
        )
    own = next((ranks for ranks in split_ranks if dist.get_rank(parent_pg) in ranks), None)
    # The releases that can keep the order of a group's ranks do so in `split_group`.
    can_keep_order = "sort_ranks" in inspect.signature(c10d.new_group).parameters
    options: dict[str, Any] = {"sort_ranks": False} if can_keep_order else {}
    return c10d.new_group(
        [members[rank] for rank in own or split_ranks[0]],
        timeout,
        backend or dist.get_backend(parent_pg),
        pg_options,
        use_local_synchronization=True,  # the ranks outside the parent do not take part
        group_desc=group_desc,
        **options,
    )


def _check_rank(node: Node, rank: int, size: int) -> None:
    """Fails the run unless the script's rank and world size are those of the scenario."""
    own, nodes = node.settings.node, node.settings.nodes
    one_machine = "list all nodes in one [[host]] if the script assumes one machine"
    if size != nodes:
        node.fail(
            f"init_process_group asks for a world size of {size}, but nodes.count is {nodes}; "
            f"change nodes.count, pass {{world_size}} in the script's arguments, or {one_machine}"
        )
    if rank != own:
        node.fail(
            f"init_process_group asks for rank {rank}, but this is rank {own}; pass {{rank}} in "
            f"the script's arguments, start processes in the order of their ranks, or {one_machine}"
        )


def _replace_rendezvous(node: Node) -> None:
    """Lets `init_process_group` return without contacting the other ranks."""

    def rendezvous(url: str, rank: int = -1, size: int = -1, **_: Any) -> Iterator[Any]:
        rank = int(os.getenv("RANK", node.settings.node)) if rank == -1 else rank
        size = int(os.getenv("WORLD_SIZE", node.settings.nodes)) if size == -1 else size
        yield dist.HashStore(), rank, size

    PYTORCH.replace(c10d, "rendezvous", rendezvous)
    PYTORCH.replace(c10d, "_store_based_barrier", lambda *_, **__: None)
