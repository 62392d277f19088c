"""Tells the runtime about a task's accelerator, for the recording and for ``check``.

The C++ side is runtime/bridge/gpu_reports.hpp.
"""

from __future__ import annotations

import collections

import torch

from ..devices import describe_device, peak_bytes
from ..transport.channel import Channel
from ..transport.channel_wire import GpuUsage, NondeterministicOperator
from ..user_code.determinism import watch_nondeterminism

#: Reading the peak takes as long as a small step. An optimizer has its state from the second step.
_MEASURED_REQUESTS = 2


class DeviceReports:
    """Reports the device's name and memory, and the operators without a deterministic kernel."""

    def __init__(self, device: torch.device, channel: Channel, obstacle: str) -> None:
        """`obstacle` is that of `GpuUsage`."""
        self._device, self._channel, self._obstacle = device, channel, obstacle
        self._description = describe_device(device)
        self._requests: collections.Counter[str] = collections.Counter()
        self._found: set[str] = set()
        #: The operators without a deterministic kernel that training has used.
        self._reported: set[str] = set()
        watch_nondeterminism(self._found.add)

    def after_request(self, method: str, is_evaluation: bool) -> None:
        """Queues the news for the reply."""
        self._requests[method] += 1
        if self._description and self._requests[method] <= _MEASURED_REQUESTS:
            usage = GpuUsage(self._description, peak_bytes(self._device), self._obstacle)
            self._channel.queue(usage)
        if not is_evaluation:  # which changes no weights, so that a replay leaves it out
            for name in sorted(self._found - self._reported):
                self._channel.queue(NondeterministicOperator(name))
            self._reported |= self._found
        self._found.clear()
