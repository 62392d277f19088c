"""Runs the server of an unmodified Flower app or script, for `caps_runtime launch`.

An app is a directory with a pyproject.toml, and a script calls `start_simulation` or
`run_simulation`. The clients run in other processes; see `flower_client`.

The `flower_*` modules import Flower, so they are imported only after its version is checked.
"""

from __future__ import annotations

import importlib.metadata
import sys

from .._executor.errors import TaskError
from . import patches
from .generators import seed_generators
from .gpus import show_assigned_gpus
from .node import Node
from .script import finish_like_the_interpreter, run_script

#: The adapter replaces internals of Flower, so it refuses versions that it was not tested with.
VERSION = "1.47"


def run_server_app(node: Node) -> None:
    """Runs the ServerApp or script to its end, and then ends the node."""
    _check_version()
    settings = node.settings
    show_assigned_gpus(settings, "the server")
    check_failures = patches.install_for_node(node, gpus=1)
    from .flower_app import RUN_ID, FlowerApp, server_context
    from .flower_grid import SimulatedGrid
    from .flower_rounds import Rounds
    from .patches import flower_messages, flower_results, flower_server

    # Patch Flower before the app is imported, since the app may import the replaced functions.
    rounds = Rounds(node)
    grid = SimulatedGrid(node, rounds)
    flower_messages.install(RUN_ID)
    flower_results.install(rounds.log)
    flower_server.install(grid)
    seed_generators(settings.seed, settings.node)
    if settings.app:
        app = FlowerApp(settings)
        app.load("serverapp")(grid, server_context(app.run_config))
    else:
        from .patches import flower_simulation

        flower_simulation.install(grid)
        run_script(settings, settings.arguments)
    finish_like_the_interpreter()
    check_failures()
    grid.check_replies()
    if not node.steps and not rounds.is_open:
        node.warn("the server ran no round")
    # A round is counted as a step only when the next one begins, so the last is still open.
    node.exit(uncounted_steps=int(rounds.is_open))


def _check_version() -> None:
    try:
        version = importlib.metadata.version("flwr")
    except importlib.metadata.PackageNotFoundError:
        version = ""
    if not f"{version}.".startswith(f"{VERSION}."):
        raise TaskError(
            f"--flower needs Flower {VERSION}, but {sys.executable} has "
            f"{version or 'none'}; run `pip install 'flwr=={VERSION}.*'`, or set CAPS_PYTHON to "
            "another interpreter"
        )
