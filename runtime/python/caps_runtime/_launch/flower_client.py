"""Runs a ClientApp for any client; see `flower_client` in runtime/bridge/flower_roles.cpp."""

from __future__ import annotations

import dataclasses
import sys
import time

from flwr.app import Error, Message, RecordDict
from flwr.common.constant import ErrorCode

from .._worker.errors import format_error
from .._worker.tensors import Reply, Tensors
from .clock import simulate_time
from .flower_app import (
    FlowerApp,
    decode_message,
    decode_state,
    encode_message,
    encode_state,
    set_message_id,
)
from .settings import Settings
from .step_meter import StepMeter


class ClientAppRunner:
    """A reply depends only on its request, and not on the earlier calls in this process."""

    def __init__(self, settings: Settings) -> None:
        self._meter = StepMeter()
        self._meter.install()
        self._start, self._step_time, self._slept = 0, 0.0, 0.0
        self._restart_clock = simulate_time(self._now, self._sleep)
        self._app = FlowerApp(settings)
        dataclasses.replace(settings, node=0).seed_generators()
        self._client_app = self._app.load("clientapp")

    def handle(self, settings: Settings, now: int, step_time: float, tensors: Tensors) -> Reply:
        """Answers `tensors["message"]`. The client's node keeps `tensors["state"]`.

        Args:
            now: The simulated nanoseconds at the start of the call.
            step_time: The seconds by which each step advances the ClientApp's clocks.
        """
        self._start, self._step_time, self._slept = now, step_time, 0.0
        self._meter.reset()
        self._restart_clock()
        start = time.thread_time()
        result = self._call(settings, tensors)
        fields = {
            "has_succeeded": "state" in result,
            "steps": self._meter.steps,
            "backward_passes": self._meter.backward_passes,
            "seconds": time.thread_time() - start,
            "slept": self._slept,
        }
        return fields, result

    def _call(self, settings: Settings, tensors: Tensors) -> Tensors:
        """After an exception, the reply is an error and the state is unchanged, as in Flower."""
        message = decode_message(tensors["message"])
        message_id = message.metadata.message_id
        state = decode_state(tensors["state"]) if "state" in tensors else RecordDict()
        context = self._app.client_context(settings, state)
        settings.seed_generators(*message_id.encode())
        try:
            reply = self._client_app(message, context)
            set_message_id(reply, f"{message_id}.reply")
            return {"message": encode_message(reply), "state": encode_state(context.state)}
        except (Exception, SystemExit) as error:
            print(f"client {settings.node}: {format_error(error, 'ClientApp')}", file=sys.stderr)
            reason = f"{type(error).__name__}: {error}"
            reply = Message(Error(ErrorCode.CLIENT_APP_RAISED_EXCEPTION, reason), reply_to=message)
            return {"message": encode_message(reply)}

    def _now(self) -> int:
        return self._start + round(1e9 * (self._meter.steps * self._step_time + self._slept))

    def _sleep(self, seconds: float) -> None:
        self._slept += seconds
