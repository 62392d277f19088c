"""Tells the runtime about a task's accelerator, for the recording and for ``check``.

The C++ side is runtime/bridge/transport/gpu_reports.hpp.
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

    def __init__(self, device: torch.device, channel: Channel) -> None:
        self._device, self._channel = device, channel
        self._description = describe_device(device)
        self._requests: collections.Counter[str] = collections.Counter()
        self._found: set[str] = set()
        #: The operators without a deterministic kernel that training has used.
        self.reported: set[str] = set()
        self._obstacle = ""
        watch_nondeterminism(self._found.add)

    def after_request(self, method: str, is_evaluation: bool, obstacle: str) -> None:
        """Queues the news for the reply. `obstacle` is that of `LanePool`."""
        self._requests[method] += 1
        is_new, self._obstacle = obstacle != self._obstacle, obstacle
        if self._description and (is_new or self._requests[method] <= _MEASURED_REQUESTS):
            self._channel.queue(GpuUsage(self._description, peak_bytes(self._device), obstacle))
        if not is_evaluation:  # which changes no weights, so that a replay leaves it out
            for name in sorted(self._found - self.reported):
                self._channel.queue(NondeterministicOperator(name))
            self.reported |= self._found
        self._found.clear()
