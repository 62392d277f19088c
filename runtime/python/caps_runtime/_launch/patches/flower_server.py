"""Runs Flower's servers on the simulated network, without threads or polling.

The `Server` of the legacy API calls each client from a thread pool, and tracks the clients in
another thread. The replacements send all messages of a round through the simulated `Grid` at
once.

For the versions that were tested, see `hooks.FLOWER`.
"""

from __future__ import annotations

import functools
import threading
import time
from collections.abc import Callable, Iterable
from types import SimpleNamespace
from typing import Any

from flwr.app import Message
from flwr.common import Code
from flwr.server import ClientManager, SimpleClientManager, server
from flwr.server.compat import app
from flwr.server.compat.grid_client_proxy import GridClientProxy, compat
from flwr.server.workflow import default_workflows
from flwr.serverapp import Grid
from flwr.serverapp.strategy import strategy, strategy_utils

from ..flower_app import FIRST_NODE_ID
from .hooks import FLOWER


def install(grid: Grid) -> None:
    """Replaces the functions with which a server calls and tracks its clients.

    Call this before importing the app, which may import those functions.
    """
    decode_fit = functools.partial(compat.recorddict_to_fitres, keep_input=False)
    fit = _group_call(grid, "train", compat.fitins_to_recorddict, decode_fit)
    evaluate = _group_call(
        grid, "evaluate", compat.evaluateins_to_recorddict, compat.recorddict_to_evaluateres
    )
    FLOWER.replace(server, "fit_clients", fit)
    FLOWER.replace(server, "evaluate_clients", evaluate)
    # A Grid cannot tell clients to reconnect, so this does nothing.
    FLOWER.replace(server, "reconnect_clients", lambda *_, **__: ([], []))
    for module in (app, default_workflows):
        FLOWER.replace(module, "start_update_client_manager_thread", _track_clients)
    FLOWER.replace(SimpleClientManager, "wait_for", _wait_for)
    # A strategy polls once per second, which would add to each simulated round.
    for module in (strategy, strategy_utils):
        FLOWER.replace(module, "send_and_receive", _send_and_receive)


def _send_and_receive(grid: Grid, messages: Iterable[Message], timeout: float) -> list[Message]:
    return list(grid.send_and_receive(messages, timeout=timeout))


def _group_call(
    grid: Grid, kind: str, encode: Callable[..., Any], decode: Callable[..., Any]
) -> Callable[..., Any]:
    """Returns a replacement for `fit_clients` or `evaluate_clients` that needs no thread pool."""

    def call(
        client_instructions: list[Any], max_workers: Any, timeout: float | None, group_id: int
    ) -> tuple[list[Any], list[Any]]:
        replies = grid.send_and_receive(
            Message(
                encode(instruction, True), proxy.node_id, kind, ttl=timeout, group_id=str(group_id)
            )
            for proxy, instruction in client_instructions
        )
        results: list[tuple[Any, Any]] = []
        failures: list[tuple[Any, Any] | Exception] = []
        # The grid returns one reply per message, in order; a timeout becomes an error reply.
        for (client, _), reply in zip(client_instructions, replies):
            if reply.has_error():
                failures.append(ValueError(f"node {client.node_id}: {reply.error.reason}"))
            else:
                result = decode(reply.content)
                (results if result.status.code == Code.OK else failures).append((client, result))
        return results, failures

    return call


def _track_clients(grid: Grid, manager: ClientManager) -> tuple[Any, Any, Any]:
    """Replaces Flower's thread that keeps the client manager up to date.

    The manager is instead updated whenever it is queried. Returns stand-ins for the thread and the
    two events that Flower expects.
    """
    clients: dict[int, GridClientProxy] = {}

    def update() -> None:
        available = set(grid.get_node_ids())
        for node_id in sorted(clients.keys() - available):
            manager.unregister(clients.pop(node_id))
        for node_id in sorted(available - clients.keys()):
            clients[node_id] = GridClientProxy(node_id, grid, grid.run.run_id)
            vars(clients[node_id])["partition_id"] = node_id - FIRST_NODE_ID  # as on Ray
            manager.register(clients[node_id])

    def call_updated(method: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        update()
        return method(*arguments, **options)

    for name in ("all", "num_available", "sample"):
        setattr(manager, name, functools.partial(call_updated, getattr(manager, name)))
    update()
    is_done = threading.Event()
    is_done.set()
    return SimpleNamespace(join=lambda: None), is_done, is_done


def _wait_for(manager: ClientManager, num_clients: int, timeout: float = float("inf")) -> bool:
    end = time.monotonic() + timeout
    while manager.num_available() < num_clients:
        if time.monotonic() >= end:
            return False
        time.sleep(1)  # `launch` has patched `time`, so this waits in simulated time
    return True
