"""Runs a Flower app on Flower's Simulation Runtime, with one Ray actor per core.

python flower_simulator.py APP CLIENTS [RUN_CONFIG]

Unlike `flwr run`, it needs no SuperLink and installs nothing.
"""

import dataclasses
import os
import pkgutil
import sys
import time

from flwr.clientapp import ClientApp
from flwr.common import config
from flwr.serverapp import ServerApp
from flwr.simulation import run_simulation


class ConfiguredClientApp(ClientApp):
    """Passes the run's configuration to a `ClientApp`, which `run_simulation` cannot do."""

    def __init__(self, name, run_config):
        super().__init__()
        self.name, self.run_config = name, run_config

    def __call__(self, message, context):
        configured = dataclasses.replace(context, run_config=self.run_config)
        return pkgutil.resolve_name(self.name)(message, configured)


def main(directory, clients, overrides=""):
    sys.path.insert(0, directory)
    os.environ["PYTHONPATH"] = directory  # for Ray's actors
    app = config.get_project_config(directory)["tool"]["flwr"]["app"]
    run_config = app["config"] | config.parse_config_args([overrides])
    server_app = ServerApp()

    @server_app.main()
    def serve(grid, context):
        while len(list(grid.get_node_ids())) < int(clients):  # or the first round would be smaller
            time.sleep(0.1)
        context.run_config = run_config
        pkgutil.resolve_name(app["components"]["serverapp"])(grid, context)

    backend = {
        "init_args": {"num_cpus": len(os.sched_getaffinity(0))},
        "client_resources": {"num_cpus": 1, "num_gpus": 0},
    }
    client_app = ConfiguredClientApp(app["components"]["clientapp"], run_config)
    run_simulation(server_app, client_app, int(clients), backend_config=backend)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), *sys.argv[2:])
