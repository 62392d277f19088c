"""Refuses, or warns of, communication of a launched program that bypasses the simulated network.

Sockets, RPC, stores and shared memory would take no simulated time. This module also makes the
program's child processes report their failures.

For the versions that were tested, see `hooks.PYTHON` and `hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import multiprocessing.process
import os
import socket
import weakref
from datetime import timedelta
from multiprocessing.managers import BaseManager
from types import ModuleType
from typing import Any

import torch.distributed as dist

from ..._executor import linux
from ..callers import caller, is_user_code
from ..node import Node
from . import refused_packages
from .child import sitecustomize
from .hooks import PYTHON, PYTORCH, Function, stand_in

_SERVER_PACKAGES = ("asyncio", "http", "multiprocessing", "socket", "socketserver", "xmlrpc")
#: Libraries that could connect ranks, each with the class or function whose call gets a warning.
_CHANNELS = {
    "multiprocessing.shared_memory": "SharedMemory",
    "grpc": "server",
    "redis": "Redis",
    "zmq": "Context",
}


def install(node: Node) -> None:
    """Refuses or warns of each known way in which ranks could bypass the simulated network."""

    def refusing(feature: str) -> Function:
        return lambda *_, **__: node.refuse(feature)

    def refuse_simulations(module: ModuleType) -> None:
        for name in ("start_simulation", "run_simulation"):
            setattr(module, name, refusing(f"Flower's {name} without --flower-script"))

    refused_packages.install(node.refuse)
    sitecustomize.AfterImport(
        "torch.distributed.rpc",
        lambda module: setattr(module, "init_rpc", refusing("torch.distributed.rpc")),
    )
    sitecustomize.AfterImport("flwr.simulation", refuse_simulations)
    for name in ("ProcessGroupGloo", "ProcessGroupNCCL", "ProcessGroupMPI"):
        if backend := getattr(dist, name, None):
            backend.__init__ = backend.create = refusing(f"creating a {name}; use new_group")
    _guard_sockets(refusing("connections through sockets; use torch.distributed"))
    _warn_of_shared_state(node)
    _replace_stores(refusing("exchanging data through a Store; use broadcast_object_list"))
    _guard_children(node)


def _guard_sockets(refuse: Function) -> None:
    """Refuses to accept connections, or to receive data, on a socket that the script has bound.

    A script may still look for a free port, download files, and talk to its own children.
    """
    servers: weakref.WeakSet[socket.socket] = weakref.WeakSet()

    def bind(original: Function, server: socket.socket, address: Any) -> None:
        if server.family != socket.AF_UNIX and is_user_code(caller(_SERVER_PACKAGES)):
            servers.add(server)
        original(server, address)

    def receive(
        original: Function, server: socket.socket, /, *arguments: Any, **options: Any
    ) -> Any:
        if server in servers:
            refuse()
        return original(server, *arguments, **options)

    def connect(original: Function, endpoint: Any) -> Any:
        if is_user_code(caller(("socket", "multiprocessing.connection"))):
            refuse()
        return original(endpoint)

    PYTHON.wrap(socket.socket, "bind", bind)
    for name in ("accept", "recv", "recv_into", "recvfrom", "recvfrom_into", "recvmsg"):
        PYTHON.wrap(socket.socket, name, receive)
    PYTHON.wrap(socket.socket, "accept", connect)
    PYTHON.wrap(BaseManager, "connect", connect)


def _warn_of_shared_state(node: Node) -> None:
    """Warns when the script uses one of `_CHANNELS`.

    They are not refused, because they have other uses than communication between ranks.
    """
    effect = "is not simulated; between ranks, it takes no time, and runs may not repeat"

    def watch(name: str, module: ModuleType) -> None:
        if hasattr(module, name):
            owner = getattr(module, name)
            owner, function = (owner, "__init__") if isinstance(owner, type) else (module, name)
            PYTHON.warn_of(owner, function, node.warn, f"{module.__name__} {effect}")

    for module, name in _CHANNELS.items():
        sitecustomize.AfterImport(module, functools.partial(watch, name))


def _replace_stores(refuse: Function) -> None:
    class LocalStore(dist.HashStore):
        """A store that can be passed to `init_process_group`, but that refuses all reads."""

        host, port = "127.0.0.1", 29500

        def __init__(self, *_: Any, **__: Any) -> None:
            super().__init__()
            self.set_timeout(timedelta(seconds=1))  # for reads through a PrefixStore

        add = check = compare_set = get = multi_get = num_keys = wait = refuse

    for name in ("TCPStore", "FileStore"):
        setattr(dist, name, stand_in(PYTORCH.require(dist, name), LocalStore))


def _guard_children(node: Node) -> None:
    """Makes child processes report their failures to the watchdog; see `sitecustomize`."""
    PYTHON.require(multiprocessing.process.BaseProcess, "_bootstrap")
    sitecustomize.report_exit_codes(multiprocessing.process)
    # A forked child inherits that patch. A new interpreter gets it by importing `sitecustomize`.
    folder = linux.path_for_other_processes(os.path.dirname(sitecustomize.__file__))
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [folder, os.getenv("PYTHONPATH")]))
    os.environ[sitecustomize.REPORTS_VARIABLE] = linux.path_for_other_processes(
        node.watchdog.reports_fd
    )
