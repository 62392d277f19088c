"""Runs the ClientApp of a launched Flower app for any client, and measures each call's work.

The runtime turns that work into simulated time; see `flower_client` in
runtime/bridge/programs/flower_roles.cpp.
"""

from __future__ import annotations

import dataclasses
import os
import sys
import threading
import time
from typing import Any

import torch
from flwr.app import Context, Error, Message, RecordDict
from flwr.common.constant import ErrorCode

from .._executor.errors import TaskError
from .._executor.transport import program_wire as wire
from .._executor.user_code.sources import SOURCES
from . import patches
from .file_use import FileUse
from .flower_app import (
    RUN_ID,
    FlowerApp,
    ScriptClientApp,
    client_context,
    decode_message,
    decode_state,
    encode_message,
    encode_state,
    set_message_id,
)
from .generators import seed_generators
from .gpus import show_assigned_gpus
from .patches import clocks, failures, files, flower_messages
from .script import explain, import_root
from .work_meter import WorkMeter


@dataclasses.dataclass
class _CallTime:
    """The simulated clock during one call of a ClientApp, which advances with the call's work.

    `start` is in nanoseconds, and all other times are in seconds.
    """

    start: int = 0
    step_time: float = 0
    flop_time: float = 0
    steps: float = 0
    flops: float = 0
    slept: float = 0

    def add(self, steps: float, flops: float) -> None:
        self.steps += steps
        self.flops += flops

    def now(self) -> int:
        seconds = self.steps * self.step_time + self.flops * self.flop_time + self.slept
        return self.start + round(1e9 * seconds)


class ClientAppRunner:
    """Runs a Flower `ClientApp` for the simulated clients, one message at a time.

    One process serves many clients. A reply must therefore depend only on its request, and not on
    the calls that this process has handled before.
    """

    def __init__(self, settings: wire.Settings) -> None:
        self._owner = os.getpid(), threading.get_ident()
        self._cpu_seconds = time.thread_time
        self._warnings: list[str] = []
        self._files = FileUse(settings.start_time)
        self._meter = WorkMeter(settings, self._warn, on_phase=self._files.begin_training)
        self._time = _CallTime()
        show_assigned_gpus(settings, "a process of the clients")
        patches.install_machine(settings, self._warn, gpus=1)
        patches.install_meter(self._meter, settings, self._is_owner)
        self._restart_clock = clocks.install(self._now, self._sleep, self._is_owner, self._warn)
        self._failures: list[str] = []
        self._check_failures = failures.install(settings, self._failures.append)
        files.install(self._files, self._warn)
        flower_messages.install(RUN_ID)
        seed_generators(settings.seed)
        if settings.app:
            self._app = FlowerApp(settings)
            self._client_app = self._app.load("clientapp")
        else:
            SOURCES.enter(import_root(settings))
        self._common_warnings = self._warnings

    def handle(self, request: wire.RunClientApp) -> wire.ClientResult:
        """Runs the app on one message, and returns its reply, its new state and its work.

        The client's node in the runtime stores the state, and sends it with the next request.
        """
        settings = request.settings
        app, context = self._prepare(request)
        # Forget the previous call, which may have been for another client.
        self._time = _CallTime(request.now, request.step_time, settings.seconds_per_flop)
        self._warnings = list(self._common_warnings)
        self._meter.reset(settings, request.step_flops)
        self._restart_clock()
        self._files.reset()
        if request.state is not None:  # only a client's first call may prepare a dataset
            self._files.begin_training()
        start = self._cpu_seconds()
        reply, state = self._call(settings, app, decode_message(request.message), context)
        self._check_failures()
        if self._failures:
            raise TaskError(self._failures[0])
        self._meter.finish()
        self._time.add(*self._meter.take())
        return wire.ClientResult(
            message=reply,
            state=state,
            work=wire.Workload(self._time.steps, self._time.flops, self._cpu_seconds() - start),
            slept=self._time.slept,
            completed_steps=self._meter.steps,
            step_flops=self._meter.step_flops if self._meter.steps else 0,
            warnings=self._warnings,
            files=self._files.report(),
        )

    def _prepare(self, request: wire.RunClientApp) -> tuple[Any, Context]:
        """Returns the ClientApp and its context. A script's ClientApp comes with each request."""
        settings = request.settings
        state = RecordDict() if request.state is None else decode_state(request.state)
        if request.client_app is None:
            return self._client_app, client_context(settings, state, self._app.run_config, int)
        shared = ScriptClientApp.decode(request.client_app)
        return shared.app, client_context(settings, state, {}, shared.partition_type)

    def _call(
        self, settings: wire.Settings, app: Any, message: Message, context: Context
    ) -> tuple[torch.Tensor, torch.Tensor | None]:
        """Returns the encoded reply and new state, or an error reply and None if the app raises."""
        message_id = message.metadata.message_id
        seed_generators(settings.seed, settings.node, *message_id.encode())
        try:
            reply = app(message, context)
            set_message_id(reply, f"{message_id}.reply")
            return encode_message(reply), encode_state(context.state)
        except (Exception, SystemExit) as error:
            print(
                f"client {settings.node}: {explain(error, settings, 'ClientApp')}", file=sys.stderr
            )
            self._warn(f"the ClientApp raised {type(error).__name__}, and sent an error reply")
            reason = f"{type(error).__name__}: {error}"
            reply = Message(Error(ErrorCode.CLIENT_APP_RAISED_EXCEPTION, reason), reply_to=message)
            return encode_message(reply), None

    def _now(self) -> int:
        self._time.add(*self._meter.take())
        return self._time.now()

    def _sleep(self, seconds: float) -> None:
        self._time.slept += seconds

    def _is_owner(self) -> bool:
        return (os.getpid(), threading.get_ident()) == self._owner

    def _warn(self, text: str) -> None:
        if text not in self._warnings:
            self._warnings.append(text)
