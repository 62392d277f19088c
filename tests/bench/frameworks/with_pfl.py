"""One process of a trial with pfl."""

import asyncio
import functools
import itertools
import random
import sys
import time

import numpy as np
import torch
from pfl.aggregate.simulate import SimulatedBackend
from pfl.algorithm import FederatedAveraging, NNAlgorithmParams
from pfl.callback.base import TrainingProcessCallback
from pfl.data.dataset import Dataset
from pfl.data.federated_dataset import FederatedDataset
from pfl.hyperparam import NNEvalHyperParams, NNTrainHyperParams
from pfl.metrics import Metrics
from pfl.model.pytorch import PyTorchModel

import networks
import samples
from workloads import Trial


class RoundClock(TrainingProcessCallback):
    def __init__(self):
        self.ends = []

    def after_central_iteration(self, aggregate_metrics, model, *, central_iteration):
        self.ends.append(time.monotonic())
        return False, Metrics()


def make_model(workload, module):
    module.loss = lambda *batch: networks.loss(module, batch)
    module.metrics = lambda *_: {}  # pfl always evaluates the clients of the first round
    return PyTorchModel(
        module,
        local_optimizer_create=functools.partial(networks.make_optimizer, workload),
        central_optimizer=torch.optim.SGD(module.parameters(), lr=1),
    )


def make_clients(trial):
    """Samples each cohort without replacement, as the other frameworks do."""
    workload, data = trial.workload, samples.load(trial, "train")

    def make_dataset(client):
        order = torch.randperm(workload.shard_size)
        return Dataset([tensor[order] for tensor in samples.shard(workload, data, client)])

    draw = random.Random(trial.seed).sample
    ids = (
        client for _ in itertools.count() for client in draw(range(workload.nodes), workload.cohort)
    )
    return FederatedDataset(make_dataset, lambda: next(ids))


def main(trial):
    workload, clock = trial.workload, RoundClock()
    np.random.seed(trial.seed)
    torch.manual_seed(trial.seed)
    module = networks.load_model(workload, trial.initial_weights)
    asyncio.set_event_loop(asyncio.new_event_loop())  # pfl expects one; Python 3.14 creates none
    FederatedAveraging().run(
        NNAlgorithmParams(
            central_num_iterations=workload.length,
            evaluation_frequency=workload.length,
            train_cohort_size=workload.cohort,
            val_cohort_size=0,
        ),
        model=make_model(workload, module),
        backend=SimulatedBackend(make_clients(trial), val_data=None),
        model_train_params=NNTrainHyperParams(
            local_num_epochs=1,
            local_learning_rate=workload.options["lr"],
            local_batch_size=workload.batch_size,
        ),
        model_eval_params=NNEvalHyperParams(local_batch_size=None),
        callbacks=[clock],
        send_metrics_to_platform=False,
    )
    if not torch.distributed.is_initialized() or torch.distributed.get_rank() == 0:
        trial.write_times(clock.ends)
        networks.save_model(module, trial.final_weights)


if __name__ == "__main__":
    main(Trial(sys.argv[1]))
