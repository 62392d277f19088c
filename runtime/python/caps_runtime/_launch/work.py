"""The pending operations of a rank, as `torch.distributed.Work`."""

from __future__ import annotations

import collections
import functools
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import torch
from torch._C._distributed_c10d import Work as WorkBase

from .node import Node, Result

#: The simulated time of an unsuccessful poll, so that polling loops end.
POLL_SECONDS = 1e-3


class Work(WorkBase):
    """An operation that proceeds in simulated time while the program computes.

    Its outputs are written, and the callbacks of its future run, only when the program waits or
    polls. The order of the collectives in callbacks is thus the same on all ranks.
    """

    def __init__(
        self,
        pending: PendingWork,
        fields: dict[str, Any],
        tensors: dict[str, torch.Tensor],
        finish: Callable[[Result], list[torch.Tensor]],
    ) -> None:
        """`finish` writes the outputs, and returns them."""
        super().__init__()
        self.id = pending.node.start(fields, tensors)
        self.call, self.group = fields["call"], fields.get("group")
        self.future: torch.futures.Future | None = None
        self.source: int | None = None
        self._pending, self._finish = pending, finish
        self._outputs: list[torch.Tensor] = []
        pending.add(self)

    def finish(self, result: Result) -> None:
        with torch.no_grad():
            self._outputs = self._finish(result)
        self.source = result.fields.get("source")
        del self._finish
        if self.future is not None:
            self.future.set_result(self._outputs)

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

    def _source_rank(self) -> int | None:
        return self.source

    source_rank = _source_rank

    def get_future(self) -> torch.futures.Future:
        if self.future is None:
            self.future = torch.futures.Future()
            if self in self._pending:
                self._pending.expect_wait_in_cpp()
            else:
                self.future.set_result(self._outputs)
        return self.future


class PendingWork:
    """The operations whose outputs are not yet written. Creating it makes futures wait for them."""

    def __init__(self, node: Node) -> None:
        self.node = node
        #: In the order of the calls.
        self._pending: dict[int, Work] = {}
        #: C++ callers in PyTorch 1 do not keep the Python part of a `Work` alive.
        self._finished: collections.deque[Work] = collections.deque(maxlen=4)
        self._is_in_delayed_all_reduce = False
        self._intercept_futures()
        self._intercept_delayed_all_reduce()

    def __contains__(self, work: Work) -> bool:
        return work.id in self._pending

    def add(self, work: Work) -> None:
        self._pending[work.id] = work

    def wait(self, work: Work, seconds: float | None = None) -> bool:
        """Finishes an operation, after the earlier collectives of its group, unless it takes too
        long. Returns whether it is finished."""
        if work not in self:
            return True
        if work.id not in self.node.results:
            self.node.wait([work.id], work.call, seconds)
        if work.id not in self.node.results:
            return False
        for x in list(self._pending.values()):
            is_due = x is work or (x.id < work.id and work.group and x.group == work.group)
            if is_due and self._pending.pop(x.id, None):  # a callback may have finished it
                self._finished.append(x)
                x.finish(self.node.results.pop(x.id))
        return True

    def finish_collectives(self) -> None:
        """Other ranks may still need this one's part in a collective that it never waited for."""
        while work := next((x for x in self._pending.values() if x.group), None):
            self.wait(work)

    def expect_wait_in_cpp(self) -> None:
        """Completes futures before DDP waits for them in C++, where no hook could let time pass.

        That is after the backward pass, or at once in the first step of a static graph.
        """

        def finish() -> None:
            self.node.meter.complete_pass()
            while self._finish_next_future():
                pass

        if self._is_in_delayed_all_reduce:
            finish()
        elif self.node.meter.is_in_backward:
            torch.autograd.Variable._execution_engine.queue_callback(finish)

    def _finish_next_future(self, seconds: float | None = None) -> bool:
        work = next((x for x in self._pending.values() if x.future is not None), None)
        return work is not None and self.wait(work, seconds)

    def _intercept_delayed_all_reduce(self) -> None:
        all_reduce = torch.distributed.Reducer._delay_all_reduce

        def flagged(reducer: Any) -> None:
            self._is_in_delayed_all_reduce = True
            try:
                all_reduce(reducer)
            finally:
                self._is_in_delayed_all_reduce = False

        torch.distributed.Reducer._delay_all_reduce = flagged

    def _intercept_futures(self) -> None:
        wait, done = torch._C.Future.wait, torch._C.Future.done

        @functools.wraps(wait)
        def wait_in_simulated_time(future: Any) -> Any:
            while not done(future) and self._finish_next_future():
                pass
            return wait(future)

        @functools.wraps(done)
        def poll(future: Any) -> bool:
            if not done(future):
                self._finish_next_future(POLL_SECONDS)
            return done(future)

        torch._C.Future.wait, torch._C.Future.done = wait_in_simulated_time, poll
