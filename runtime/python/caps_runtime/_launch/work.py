"""The pending operations of a rank, as `torch.distributed.Work`.

Under `caps_runtime launch`, a collective, send or receive runs on the simulated network. No
background thread completes it, so this module writes its outputs and runs its callbacks in the
program's own threads.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Sequence
from datetime import timedelta

import torch
from torch._C._distributed_c10d import Work as WorkBase

from .._executor.transport import program_wire as wire
from .gpus import wait_for_kernels
from .node import POLL_SECONDS, Background, Node


class Work(WorkBase):
    """An operation that proceeds in simulated time while the program computes.

    The output tensors are written once the operation has completed. The callbacks of its future run
    later, when the program waits, polls or is idle. This way, DDP's hooks start their collectives
    in the same order on all ranks.

    Both happen on whichever CUDA stream is current then. To order them with the stream that started
    the operation and the one that waits for it, we wait for all kernels before and after.
    """

    def __init__(
        self,
        pending: PendingWork,
        call: wire.RankCall,
        write: Callable[[wire.OperationResult], list[torch.Tensor]],
        backend: str,
    ) -> None:
        """Starts `call`. `write` will copy its result into the output tensors, and return them."""
        super().__init__()
        self.id = pending.node.start(call)
        self.backend = backend
        self.call, self.group = call.text, call.collective.group if call.collective else None
        self.thread = threading.current_thread()
        self._is_inference = torch.is_inference_mode_enabled()
        self.future: torch.futures.Future | None = None
        self.source: int | None = None
        self._pending, self._write = pending, write
        self._outputs: list[torch.Tensor] = []
        pending.add(self)
        pending.note_sizes(call.slots)

    def write_outputs(self, result: wire.OperationResult) -> None:
        self._pending.note_sizes(result.tensors)
        wait_for_kernels()
        with torch.inference_mode(self._is_inference), torch.no_grad():
            self._outputs = self._write(result)
        wait_for_kernels()
        self.source = result.source
        del self._write

    def run_callbacks(self) -> None:
        if self.future is not None:
            self.future.set_result(self._outputs)
            wait_for_kernels()

    def wait(self, timeout: timedelta | None = None) -> bool:
        seconds = timeout.total_seconds() if timeout else None  # zero means none
        if not self._pending.wait(self, seconds):
            raise RuntimeError(f"{self.call} timed out after {seconds} s")
        return True

    def is_completed(self) -> bool:
        return self._pending.wait(self, POLL_SECONDS)

    def is_success(self) -> bool:
        return True

    def exception(self) -> None:
        return None

    def synchronize(self) -> None:
        pass

    def result(self) -> list[torch.Tensor]:
        return self._outputs

    def _source_rank(self) -> int | None:  # type: ignore[override]
        return self.source

    source_rank = _source_rank  # type: ignore[assignment]

    def get_future(self) -> torch.futures.Future:
        if self.future is None:
            self.future = torch.futures.Future()
            if self in self._pending:
                self._pending.expect_wait_in_cpp()
            else:
                self.future.set_result(self._outputs)
        return self.future


class PendingWork(Background):
    """The operations that the program has not yet waited for.

    Attributes:
        is_waiting_in_cpp: Whether DDP will wait for each future as soon as it has got it.
        largest_training_tensor: The bytes of the largest tensor sent or received since the first
            backward pass. If it is too small to be a model, the rank gets a warning.
    """

    def __init__(self, node: Node) -> None:
        self.node = node
        #: The operations by id, in the order of the calls.
        self._pending: dict[int, Work] = {}
        #: The operations whose results have not been copied to the program's tensors yet.
        self._unwritten: set[int] = set()
        self.is_waiting_in_cpp = False
        self.largest_training_tensor = 0

    def __contains__(self, work: Work) -> bool:
        return work.id in self._pending

    def add(self, work: Work) -> None:
        self._pending[work.id] = work
        self._unwritten.add(work.id)

    def has_unwritten(self) -> bool:
        return bool(self._unwritten)

    def write_outputs(self) -> None:
        for operation in sorted(
            number for number in self._unwritten if number in self.node.results
        ):
            self._unwritten.remove(operation)
            result = self.node.results[operation]
            self._pending[operation].write_outputs(result)
            result.tensors.clear()

    def with_callbacks(self) -> list[int]:
        """Returns the operations whose callbacks the calling thread may run while it is idle."""
        if self.node.meter.thread.is_in_backward:
            return []
        others = set(self.node.scheduler.threads) - {threading.current_thread()}
        return [work.id for work in self._with_futures(None) if work.thread not in others]

    def run_callbacks(self, operations: Sequence[int]) -> None:
        for operation in operations:
            if operation in self.node.results:
                self.wait(self._pending[operation])

    def note_sizes(self, tensors: dict[str, torch.Tensor]) -> None:
        if self.node.meter.has_begun_training:
            sizes = (tensor.numel() * tensor.element_size() for tensor in tensors.values())
            self.largest_training_tensor = max([self.largest_training_tensor, *sizes])

    def wait(self, work: Work, seconds: float | None = None) -> bool:
        """Waits at most `seconds` for an operation, and returns whether it has finished."""
        if work not in self:
            return True

        def is_complete() -> bool:  # another thread may finish it
            return work.id in self.node.results or work not in self

        if not (is_complete() or self.node.wait_until(is_complete, work.call, seconds, [work.id])):
            return False
        self.write_outputs()
        # The collectives of a group complete in order, so run the earlier ones' callbacks first.
        for other in list(self._pending.values()):
            is_due = other is work or (
                other.id < work.id and work.group and other.group == work.group
            )
            if is_due and self._pending.pop(other.id, None):  # a callback may have finished it
                del self.node.results[other.id]
                other.run_callbacks()
        return True

    def finish_collectives(self) -> None:
        """Completes collectives that the script never waited for; other ranks may need them."""
        while work := next(
            (other for other in self._pending.values() if other.group and not other.thread.daemon),
            None,
        ):
            self.wait(work)

    def synchronize_gpu(self) -> None:
        """Waits for the calling thread's operations on NCCL, which are kernels of the GPU."""
        for work in list(self._pending.values()):
            if work.backend == "nccl" and work.thread is threading.current_thread():
                self.wait(work)

    def expect_wait_in_cpp(self) -> None:
        """Arranges for this thread's futures to complete before DDP waits for them.

        DDP waits in C++, where no patch could advance simulated time, so it would hang. It does
        that after the backward pass, or at once in the first step of a static graph.
        """

        def finish() -> None:
            while works := self._with_futures(threading.current_thread()):
                self.wait(works[0])

        if self.is_waiting_in_cpp:
            return finish()
        with contextlib.suppress(RuntimeError):  # outside a backward pass
            torch.autograd.Variable._execution_engine.queue_callback(finish)

    def finish_next_future(self, seconds: float | None = None) -> bool:
        """Waits for the oldest operation with a future, and returns whether one has finished.

        The operations of the calling thread come first.
        """
        works = self._with_futures(threading.current_thread()) or self._with_futures(None)
        return bool(works) and self.wait(works[0], seconds)

    def _with_futures(self, thread: threading.Thread | None) -> list[Work]:
        works = self._pending.values()
        return [work for work in works if work.future is not None and thread in (None, work.thread)]
