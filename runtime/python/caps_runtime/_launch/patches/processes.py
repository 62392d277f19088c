"""Lets a launched script start its ranks as processes, and see its simulated host's name.

A script that calls `mp.spawn` expects one parent and n children. The launcher has instead started
the whole script n times, once per rank. So in the copy for rank i, the n processes do not start.
That copy runs the function of process i in its own process ("in place"), and skips the others.

Any process that is not a rank, such as a data loader's, is called a helper. It really starts, and
must not communicate.

For the versions that were tested, see `hooks.PYTHON` and `hooks.PYTORCH`.
"""

from __future__ import annotations

import contextlib
import copy
import gc
import multiprocessing.util
import os
import platform
import socket
import sys
from collections.abc import Callable, Iterator
from multiprocessing import connection, managers, sharedctypes, synchronize
from multiprocessing.context import ForkContext
from multiprocessing.process import BaseProcess
from typing import TYPE_CHECKING, Any

import torch
import torch.distributed as dist

from ..._executor.errors import TaskError
from ..callers import caller, is_program_code
from ..node import Node
from ..placement import Placement
from ..script import checked_exit, explain, gpu_advice
from .child.sitecustomize import REASON_VARIABLE
from .hooks import PYTHON, PYTORCH, Function
from .seeds import RankSeeds

if TYPE_CHECKING:

    class _Process(BaseProcess):
        """Declares the private attributes of a process that this module uses."""

        _args: tuple[Any, ...]
        _kwargs: dict[str, Any]
        _popen: Any
        _sentinel: int
        _start_method: str | None


#: The process id of a held process. It is above Linux's limit, so a signal that the script sends to
#: it cannot hit a real process.
_UNUSED_PID = 2**22 + 1
_PARENT_IS_RANK = "its parent is a rank already; communicate in a thread instead"
_STARTED_BY_LIBRARY = "a pool or another library started it; use Process or mp.spawn"
_SHARED_TYPES = {
    connection.Connection: "a multiprocessing queue or pipe",
    managers.BaseProxy: "an object of a multiprocessing manager",
    sharedctypes.SynchronizedBase: "a multiprocessing value or array",
    synchronize.Condition: "a multiprocessing event, barrier or condition",
}


class _ForkByDefault(ForkContext):
    """Makes "fork" the start method of processes for which the script chooses none.

    Since Python 3.14, the default is "forkserver". Such helpers would lack the launcher's patches,
    which report their failures and make their random numbers repeat.
    """

    def __init__(self) -> None:
        self._contexts = PYTHON.require(multiprocessing.context, "_default_context")
        self._replaced: str = PYTHON.require(self._contexts, "_default_context").get_start_method()
        self._contexts._default_context = self

    def intended_for(self, process: _Process) -> str:
        """Returns the start method that the process would have without the launcher."""
        chosen = PYTHON.require(self._contexts, "_actual_context")
        is_default = chosen in (None, self)
        return process._start_method or (self._replaced if is_default else chosen._name)


class StartedProcesses:
    """Decides which of the processes that a script starts are ranks.

    This depends on how many there are, which is unknown at the first `start`. The processes are
    therefore held back until the script waits for one of them.
    """

    def __init__(
        self, node: Node, placement: Placement, seeds: RankSeeds, barrier: Callable[[], Any]
    ) -> None:
        self._node, self._placement, self._barrier = node, placement, barrier
        self._seeds = seeds
        self._start = BaseProcess.start
        self._default_method = _ForkByDefault()
        self._held: list[_Process] = []
        self._is_in_rank = False

    def start(self, process: _Process) -> None:
        """Holds the process back if it may be a rank, and otherwise starts it as a helper."""
        if self._is_in_rank:
            self.start_helper(process, _PARENT_IS_RANK)
        elif not self._node.scheduler.has_turn():
            self.start_helper(process, "a child process or a library's thread started it")
        elif shared := _shared_objects():
            advice = "ranks can share data only through torch.distributed"
            self.start_helper(process, f"the script has {' and '.join(shared)}; {advice}")
        else:
            # Copy the arguments, because the parent may change them before the process runs. Deep
            # copies can be large, so only a process that this rank may run gets one.
            may_be_own = len(self._held) in (self._placement.rank, self._placement.local_rank)
            with contextlib.suppress(Exception):  # a fork also passes what cannot be copied
                _copy_arguments(process, is_deep=may_be_own)
            process._popen = _HeldProcess(process, self)
            self._held.append(process)

    def start_helper(self, process: _Process, reason: str) -> None:
        """Really starts the process. If it acts as a rank, its error gives the `reason`."""
        os.environ[REASON_VARIABLE] = reason
        try:
            self._start(process)
        finally:
            os.environ.pop(REASON_VARIABLE, None)

    def note_process_group(self) -> None:
        """Notes a call of `init_process_group`: the caller is a rank, so its children are not."""
        self._is_in_rank = True
        self._seeds.note_process_group()
        self.release(_PARENT_IS_RANK)

    def release(self, reason: str) -> None:
        """Starts the held processes as helpers."""
        held, self._held = self._held, []
        self._start_helpers(held, reason)

    def poll(self) -> None:
        """Like `run`, for a script that polls a process instead of waiting for it.

        A single polled process becomes a helper, because it may never end.
        """
        if len(self._held) == 1 < self._placement.world_size:
            self.release("the script polled it before it started the other ranks")
        self.run()

    def run(self) -> None:
        """Runs the held processes as ranks if their number fits, and else as helpers."""
        if (index := self._placement.index_among(len(self._held))) is None:
            return self.release(
                f"the number of started processes is {len(self._held)}, but nodes.count is "
                f"{self._placement.world_size}, with {self._placement.local_size} on this host; "
                "make it equal to one of these"
            )
        held, self._held = self._held, []
        # The other processes are dropped if this one was a rank, because other copies of the script
        # run them. Otherwise, they were no ranks either, and must really start.
        if not self._run_in_place(held.pop(index)):
            self._start_helpers(held, "another of the started processes created no process group")

    def _run_in_place(self, process: _Process) -> bool:
        """Runs the process's function here, and returns whether it created a process group."""
        settings = self._node.settings
        earlier_threads = list(self._node.scheduler.threads)
        is_forked = self._default_method.intended_for(process) == "fork"
        with self._seeds.child(is_forked), process._popen.identity():
            try:
                with checked_exit(settings):
                    process.run()
            except Exception as error:
                self._node.fail(explain(error, settings))
            # The function may itself have started processes that it never waited for.
            self.run()
        was_rank, self._is_in_rank = self._is_in_rank, False
        if was_rank:
            self._end_rank(earlier_threads)
        return was_rank

    def _end_rank(self, earlier_threads: list[Any]) -> None:
        """Imitates the exit of a rank's process: joins its threads, and waits for all ranks."""
        threads = self._node.scheduler.threads
        for thread in [
            other for other in threads if other not in earlier_threads and not other.daemon
        ]:
            module = getattr(getattr(thread, "_target", None), "__module__", "")
            if module != "concurrent.futures.thread":  # an executor ends with the script
                thread.join()
        self._barrier()
        if dist.is_initialized() and threads == earlier_threads:
            dist.destroy_process_group()

    def _start_helpers(self, processes: list[_Process], reason: str) -> None:
        for process in processes:
            with process._popen.identity():
                process._popen = None
                self.start_helper(process, reason)


class _HeldProcess:
    """Stands in for `multiprocessing.popen_fork.Popen`. Asking for its state runs the process."""

    def __init__(self, process: _Process, started: StartedProcesses) -> None:
        self.pid = _UNUSED_PID
        self._environment, self._was_polled = dict(os.environ), False
        self._process, self._started = process, started
        # This sentinel is always readable, so a wait for it proceeds to `join`.
        process._sentinel = os.open(os.devnull, os.O_RDONLY)
        self.close = multiprocessing.util.Finalize(process, os.close, (process._sentinel,))

    @contextlib.contextmanager
    def identity(self) -> Iterator[None]:
        """Takes on the name of the process, and the environment at its start."""
        current = multiprocessing.current_process()
        name, environment = current.name, dict(os.environ)
        current.name = self._process.name
        _set_environment(self._environment)
        yield
        current.name = name
        _set_environment(environment)

    def poll(self) -> int | None:
        if not self._was_polled:  # the script may be about to start the other ranks
            self._was_polled = True
            return None
        self._started.poll()
        return self.wait(0)

    def wait(self, timeout: float | None = None) -> int | None:
        self._was_polled = True
        self._started.run()
        return 0 if self._process._popen is self else self._process._popen.wait(timeout)

    def terminate(self) -> None:
        self._started.release("the script terminated a process before it waited for any")
        if self._process._popen is not self:
            self._process.terminate()

    kill = terminate


class _ProcessContext:
    """The result of `torch.multiprocessing.spawn`. The processes report their own errors."""

    def __init__(self, processes: list[_Process]) -> None:
        self.processes = processes

    def pids(self) -> list[int | None]:
        return [process.pid for process in self.processes]

    def join(self, timeout: float | None = None, grace_period: float | None = None) -> bool:
        for process in self.processes:
            process.join(timeout)
        return not any(process.is_alive() for process in self.processes)


def _copy_arguments(process: _Process, is_deep: bool) -> None:
    if is_deep:
        process._args, process._kwargs = copy.deepcopy((process._args, process._kwargs))
    else:
        process._args = tuple(map(copy.copy, process._args))
        process._kwargs = {name: copy.copy(value) for name, value in process._kwargs.items()}


def _set_environment(variables: dict[str, str]) -> None:
    os.environ.clear()
    os.environ.update(variables)


def _shared_objects() -> list[str]:
    """Describes the script's queues, pipes and shared memory, which only real processes can use."""
    types = tuple(_SHARED_TYPES)

    def describe(value: Any) -> str:
        if type(value) in (torch.Tensor, torch.nn.Parameter):
            is_shared = value.is_cpu and value.layout == torch.strided and value.is_shared()
            return "a tensor in shared memory" if is_shared else ""
        if issubclass(type(value), types) and vars(value).get("_handle", 0) is not None:
            return next(text for kind, text in _SHARED_TYPES.items() if isinstance(value, kind))
        return ""

    # Objects that are already garbage must not count. Collect them only if anything was found.
    if not any(map(describe, gc.get_objects())):
        return []
    gc.collect()
    return sorted(set(map(describe, gc.get_objects())) - {""})


def install(
    node: Node, placement: Placement, seeds: RankSeeds, barrier: Callable[[], Any]
) -> StartedProcesses:
    """Patches the start of processes, and makes the program see its simulated host's name.

    `barrier` must wait for all ranks, as the parent of their processes would.
    """
    started = StartedProcesses(node, placement, seeds, barrier)

    def start(original: Function, process: _Process) -> None:
        if process._popen is None and is_program_code(caller()):
            started.start(process)
        else:
            started.start_helper(process, _STARTED_BY_LIBRARY)

    def start_processes(
        fn: Function,
        args: Any = (),
        nprocs: int = 1,
        join: bool = True,
        daemon: bool = False,
        start_method: str = "spawn",
    ) -> _ProcessContext | None:
        if nprocs == 0:
            raise TaskError("the script spawns 0 processes" + gpu_advice(node.settings, "GPU"))
        create = PYTHON.require(multiprocessing.get_context(start_method), "Process")
        processes = [create(target=fn, args=(i, *args), daemon=daemon) for i in range(nprocs)]
        for process in processes:
            started.start(process)
        context = _ProcessContext(processes)
        return None if join and context.join() else context

    def host_name(original: Function) -> str:
        return placement.host_name if is_program_code(caller()) else original()

    def uname(original: Function) -> os.uname_result:
        system, name, *rest = original()
        return os.uname_result((system, host_name(lambda: name), *rest))

    PYTHON.wrap(os, "uname", uname)
    PYTHON.wrap(socket, "gethostname", host_name)
    PYTHON.wrap(platform, "node", host_name)
    PYTHON.wrap(BaseProcess, "start", start)
    for owner in (torch.multiprocessing, sys.modules["torch.multiprocessing.spawn"]):
        PYTORCH.replace(owner, "start_processes", start_processes)
    return started
