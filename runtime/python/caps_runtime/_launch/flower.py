"""Runs a Flower app's ServerApp. The modules `flower_*` need a supported version of Flower."""

from __future__ import annotations

import importlib.metadata
import re
import sys

from .._worker.errors import TaskError
from .._worker.wire import Channel
from .node import Node
from .settings import Settings

#: The adapter replaces internals of Flower, so it refuses versions that it was not tested with.
OLDEST, NEWEST = (1, 23), (1, 42)


def run_server_app(channel: Channel, settings: Settings) -> None:
    _check_version()
    node = Node(channel, settings, is_metered=False)
    # Flower binds `time.sleep` when it is imported, so the node must exist by then.
    from .flower_app import FlowerApp
    from .flower_grid import SimulatedGrid
    from .flower_legacy import replace_threads
    from .flower_rounds import Rounds

    app, rounds = FlowerApp(settings), Rounds(node)
    grid = SimulatedGrid(node, rounds)
    replace_threads(grid)
    settings.seed_generators()
    app.load("serverapp")(grid, app.server_context())
    node.exit(uncounted_steps=int(rounds.is_open))


def _check_version() -> None:
    try:
        version = importlib.metadata.version("flwr")
    except importlib.metadata.PackageNotFoundError:
        version = ""
    if not OLDEST <= tuple(map(int, re.findall(r"\d+", version)[:2])) <= NEWEST:
        oldest, newest = ("{}.{}".format(*x) for x in (OLDEST, NEWEST))
        raise TaskError(
            f"--flower needs Flower {oldest} to {newest}, but {sys.executable} has "
            f"{version or 'none'}; run `pip install 'flwr=={newest}.*'`, or set CAPS_PYTHON to "
            "another interpreter"
        )
