"""Refuses communication outside the simulation. Tested on `hooks.PYTHON` and `hooks.PYTORCH`."""

from __future__ import annotations

import multiprocessing.process
import os
import socket
import sys
from datetime import timedelta
from types import ModuleType
from typing import Any

import torch.distributed as dist

from ..._worker import linux
from ..callers import caller, is_user_code
from ..node import Node
from ..script import REFUSED_PACKAGES
from .child import sitecustomize
from .hooks import PYTHON, PYTORCH, Function, stand_in


def install(node: Node) -> None:
    def refusing(feature: str) -> Function:
        return lambda *_, **__: node.refuse(feature)

    def accept(original: Function, *arguments: Any) -> Any:
        if is_user_code(caller(("socket", "multiprocessing.connection"))):
            node.refuse("connections through sockets; use torch.distributed")
        return original(*arguments)

    def refuse_simulations(module: ModuleType) -> None:
        for name in ("start_simulation", "run_simulation"):
            setattr(module, name, refusing(f"Flower's {name} without --flower-script"))

    sys.modules.update(dict.fromkeys(REFUSED_PACKAGES))
    sitecustomize.AfterImport(
        "torch.distributed.rpc", lambda x: setattr(x, "init_rpc", refusing("torch.distributed.rpc"))
    )
    sitecustomize.AfterImport("flwr.simulation", refuse_simulations)
    for name in ("ProcessGroupGloo", "ProcessGroupNCCL", "ProcessGroupMPI"):
        if backend := getattr(dist, name, None):
            backend.__init__ = backend.create = refusing(f"creating a {name}; use new_group")
    PYTHON.wrap(socket.socket, "accept", accept)
    _replace_stores(refusing("exchanging data through a Store; use broadcast_object_list"))
    _guard_children(node)


def _replace_stores(refuse: Function) -> None:
    class LocalStore(dist.HashStore):
        """Is good only as an argument of `init_process_group`."""

        host, port = "127.0.0.1", 29500

        def __init__(self, *_: Any, **__: Any) -> None:
            super().__init__()
            self.set_timeout(timedelta(seconds=1))  # for reads through a PrefixStore

        add = check = compare_set = get = multi_get = num_keys = wait = refuse

    for name in ("TCPStore", "FileStore"):
        setattr(dist, name, stand_in(PYTORCH.require(dist, name), LocalStore))


def _guard_children(node: Node) -> None:
    PYTHON.require(multiprocessing.process.BaseProcess, "_bootstrap")
    sitecustomize.report_exit_codes(multiprocessing.process)
    folder = linux.path_for_other_processes(os.path.dirname(sitecustomize.__file__))
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [folder, os.getenv("PYTHONPATH")]))
    os.environ[sitecustomize.REPORTS_VARIABLE] = linux.path_for_other_processes(
        node.watchdog.reports_fd
    )
