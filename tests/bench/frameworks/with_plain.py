"""A trial with the script that a researcher would write: one process, a list of models and a loop.

Each method is a generator that trains `model`, and yields after every step or round. `batches`
holds an endless iterator for each node.
"""

import copy
import itertools
import random
import sys
import time

import torch

import networks
import samples
from workloads import Trial


def weights_of(model):
    return [tensor for tensor in model.state_dict().values() if tensor.is_floating_point()]


def compute_gradient(model, own_batches):
    model.zero_grad()
    networks.loss(model, next(own_batches)).backward()


def train_locally(workload, model, optimizer, own_batches):
    for _ in range(workload.steps_per_round):
        compute_gradient(model, own_batches)
        optimizer.step()


def dsgd(workload, model, batches):
    """Each node of a ring averages its weights with those of its two neighbors."""
    peers = [model, *(copy.deepcopy(model) for _ in batches[1:])]
    optimizers = [networks.make_optimizer(workload, peer.parameters()) for peer in peers]
    weights = [weights_of(peer) for peer in peers]
    while True:
        for peer, own_batches in zip(peers, batches):
            compute_gradient(peer, own_batches)
        sent = [[tensor.clone() for tensor in own] for own in weights]
        for node, optimizer in enumerate(optimizers):
            neighbors = sent[node - 1], sent[(node + 1) % workload.nodes]
            for own, left, right in zip(weights[node], *neighbors):
                own.add_(left).add_(right).div_(3)
            optimizer.step()
        yield


def async_sgd(workload, model, batches):
    """The workers take turns, each with the weights that it received after its last turn."""
    workers = [copy.deepcopy(model) for _ in batches]
    optimizer = networks.make_optimizer(workload, model.parameters())
    central, weights = weights_of(model), [weights_of(worker) for worker in workers]
    while True:
        for worker, own_weights, own_batches in zip(workers, weights, batches):
            compute_gradient(worker, own_batches)
            for shared, own in zip(model.parameters(), worker.parameters()):
                shared.grad = own.grad
            optimizer.step()
            torch._foreach_copy_(own_weights, central)
        yield


def fedavg(workload, model, batches):
    """All clients share one module."""
    client, central = copy.deepcopy(model), weights_of(model)
    while True:
        mean = [torch.zeros_like(tensor) for tensor in central]
        for own_batches in random.sample(batches, workload.cohort):
            client.load_state_dict(model.state_dict())
            optimizer = networks.make_optimizer(workload, client.parameters())
            train_locally(workload, client, optimizer, own_batches)
            torch._foreach_add_(mean, weights_of(client), alpha=1 / workload.cohort)
        torch._foreach_copy_(central, mean)
        yield


def diloco(workload, model, batches):
    """The outer optimizer has the settings of Douillard et al. (2023), as in the runtime."""
    workers = [copy.deepcopy(model) for _ in batches]
    optimizers = [networks.make_optimizer(workload, worker.parameters()) for worker in workers]
    outer = torch.optim.SGD(model.parameters(), lr=0.7, momentum=0.9, nesterov=True)
    while True:
        for worker, optimizer, own_batches in zip(workers, optimizers, batches):
            train_locally(workload, worker, optimizer, own_batches)
            worker.zero_grad()  # frees memory
        for shared, *local in zip(model.parameters(), *(worker.parameters() for worker in workers)):
            shared.grad = shared.data - sum(own.data for own in local) / workload.nodes
        outer.step()
        for worker in workers:
            worker.load_state_dict(model.state_dict())
        yield


METHODS = {"dsgd": dsgd, "async_sgd": async_sgd, "fedavg": fedavg, "diloco": diloco}


def main(trial):
    workload, data = trial.workload, samples.load(trial, "train")
    random.seed(trial.seed)
    torch.manual_seed(trial.seed)
    model = networks.load_model(workload, trial.initial_weights)
    batches = [samples.endless_batches(workload, data, node) for node in range(workload.nodes)]
    # The first optimizer imports more of PyTorch, which is part of the startup.
    torch.optim.SGD(model.parameters(), lr=0).step()
    training = METHODS[workload.protocol](workload, model, batches)
    times = [time.monotonic()]
    times += [time.monotonic() for _ in itertools.islice(training, workload.length)]
    trial.write_seconds(times[-1] - times[workload.warmup])
    networks.save_model(model, trial.final_weights)


if __name__ == "__main__":
    main(Trial(sys.argv[1]))
