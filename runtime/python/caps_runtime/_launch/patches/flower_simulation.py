"""Makes a launched script's Flower simulation run on the simulated network, instead of on Ray.

For the versions that were tested, see `hooks.FLOWER`.
"""

from __future__ import annotations

import importlib
from typing import Any

from flwr import simulation
from flwr.clientapp import ClientApp
from flwr.server import History
from flwr.server.compat import app

from ..flower_app import ScriptClientApp, server_context
from ..flower_grid import SimulatedGrid
from .child.sitecustomize import AfterImport
from .hooks import FLOWER


def install(grid: SimulatedGrid) -> None:
    """Makes `start_simulation` and `run_simulation` run on `grid`.

    Options for Ray, such as `client_resources`, are ignored, since the scenario defines the
    clients.
    """
    start_grid = FLOWER.require(app, "start_grid")

    def start_simulation(*, client_fn: Any, num_clients: int, **options: Any) -> History:
        # Flower's legacy API gives a client its partition id as a string.
        clients = ScriptClientApp(ClientApp(client_fn=client_fn), partition_type=str)
        grid.begin_simulation(clients, num_clients)
        parts = {
            name: options.get(name) for name in ("server", "config", "strategy", "client_manager")
        }
        return start_grid(grid=grid, **parts)

    def run_simulation(
        server_app: Any, client_app: ClientApp, num_supernodes: int, *_: Any, **__: Any
    ) -> None:
        grid.begin_simulation(ScriptClientApp(client_app, partition_type=int), num_supernodes)
        server_app(grid, server_context({}))

    for owner in (simulation, importlib.import_module("flwr.simulation.run_simulation")):
        FLOWER.replace(owner, "run_simulation", run_simulation)
    for name in ("flwr.simulation", "flwr.simulation.legacy_app"):  # the latter needs Ray
        AfterImport(
            name, lambda module: FLOWER.replace(module, "start_simulation", start_simulation)
        )
