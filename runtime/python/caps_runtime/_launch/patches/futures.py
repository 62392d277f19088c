"""Makes PyTorch's futures, as in DDP's hooks, wait in simulated time in a launched script.

`pending` holds the rank's unfinished collectives. The launcher runs the script's threads one at a
time, and only the thread that has the turn may advance simulated time.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

from typing import Any

import torch

from ..callers import source_line
from ..node import POLL_SECONDS
from ..script import explain
from ..work import PendingWork
from .hooks import PYTORCH, Function


def install(pending: PendingWork) -> None:
    node, future_type = pending.node, PYTORCH.require(torch._C, "Future")
    done = PYTORCH.require(future_type, "done")

    def wait(original: Function, future: Any) -> Any:
        # No background thread completes futures, so finish operations until this one is done.
        if node.scheduler.has_turn():
            while not done(future) and pending.finish_next_future():
                pass
            if not done(future) and node.scheduler.is_concurrent:
                node.wait_until(lambda: done(future), f"a future at {source_line()}")
        return original(future)

    def poll(future: Any) -> bool:
        if not done(future) and node.scheduler.has_turn():
            pending.finish_next_future(POLL_SECONDS)
            node.synchronize()
        return done(future)

    def add_callback(original: Function, future: Any, callback: Function) -> Any:
        def checked(completed: Any) -> Any:
            try:
                return callback(completed)
            except Exception as error:
                node.fail(explain(error, node.settings, "callback of a future"))

        return original(future, checked)

    # In the first step of a static graph, DDP waits for each future at once, in C++, where no patch
    # applies. The flag makes the future complete before DDP gets it.
    def delayed_all_reduce(original: Function, reducer: Any) -> None:
        pending.is_waiting_in_cpp = True
        try:
            original(reducer)
        finally:
            pending.is_waiting_in_cpp = False

    PYTORCH.wrap(future_type, "wait", wait)
    for name in ("then", "add_done_callback"):
        PYTORCH.wrap(future_type, name, add_callback)
    PYTORCH.replace(future_type, "done", poll)
    PYTORCH.wrap(torch.distributed.Reducer, "_delay_all_reduce", delayed_all_reduce)
