"""Decides whether a task moves into the runtime's process; see process/embedded.py."""

from __future__ import annotations

import os
import signal
import sys
import sysconfig
from pathlib import Path

import torch

from ...task import Task
from ..transport.task_wire import Load


def process_settings() -> object:
    """Returns what a task must leave alone to share a process with the runtime."""
    handlers = list(map(signal.getsignal, (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)))
    return os.getcwd(), os.environ.get("CUDA_VISIBLE_DEVICES"), torch.get_default_dtype(), handlers


def python_library_for(task: Task, request: Load) -> str:
    """Returns this interpreter's libpython if the runtime has the task's device and PyTorch."""
    first = next(task.model.parameters(), torch.empty(0, device="cpu"))
    device = first.device if task.device is None else torch.device(task.device)
    if device.type not in request.runtime_devices:
        return ""
    if (
        not Path(torch.__file__)
        .with_name("lib")
        .joinpath("libc10.so")
        .samefile(request.runtime_library)
    ):
        return ""
    name = f"libpython{sysconfig.get_config_var('LDVERSION')}.so.1.0"
    files = Path(sysconfig.get_config_var("LIBDIR"), name), Path(sys.base_prefix, "lib", name)
    return next((str(file) for file in files if file.exists()), "")
