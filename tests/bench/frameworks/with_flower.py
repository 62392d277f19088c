"""A trial with Flower's Message API and its Simulation Runtime on Ray."""

import functools
import random
import sys
import time

import torch
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg
from flwr.simulation import run_simulation

import networks
import samples
from workloads import Trial

client_app = ClientApp()


@functools.cache
def load(folder):
    """All clients of a Ray actor share the module and the data."""
    trial = Trial(folder)
    torch.manual_seed(trial.seed)
    model = networks.load_model(trial.workload, trial.initial_weights)
    return trial.workload, model, samples.load(trial, "train")


@client_app.train()
def train(message, context):
    workload, model, data = load(message.content["config"]["folder"])
    model.load_state_dict(message.content["arrays"].to_torch_state_dict())
    optimizer = networks.make_optimizer(workload, model.parameters())
    shard = samples.shard(workload, data, context.node_config["partition-id"])
    for batch in samples.shuffled_batches(workload, shard):
        optimizer.zero_grad()
        networks.loss(model, batch).backward()
        optimizer.step()
    content = {
        "arrays": ArrayRecord(model.state_dict()),
        "metrics": MetricRecord({"num-examples": workload.shard_size}),
    }
    return Message(RecordDict(content), reply_to=message)


def serve(trial, grid):
    workload, ends = trial.workload, []
    random.seed(trial.seed)
    model = networks.load_model(workload, trial.initial_weights)
    strategy = FedAvg(
        fraction_train=workload.cohort / workload.nodes,
        fraction_evaluate=0.0,
        min_train_nodes=workload.cohort,
        min_available_nodes=workload.nodes,
    )
    result = strategy.start(
        grid,
        ArrayRecord(model.state_dict()),
        workload.length,
        train_config=ConfigRecord({"folder": str(trial.folder)}),
        evaluate_fn=lambda *_: ends.append(time.monotonic()),
    )
    trial.write_times(ends[1:])  # the first call precedes the first round
    model.load_state_dict(result.arrays.to_torch_state_dict())
    networks.save_model(model, trial.final_weights)


def main(trial):
    server_app = ServerApp()
    server_app.main()(lambda grid, _: serve(trial, grid))
    backend = {
        "init_args": {"num_cpus": trial.workload.cores},
        "client_resources": {"num_cpus": 1, "num_gpus": 0},
    }
    run_simulation(server_app, client_app, trial.workload.nodes, backend_config=backend)


if __name__ == "__main__":
    import with_flower  # so that Ray's actors import `load` and keep its cache

    with_flower.main(Trial(sys.argv[1]))
