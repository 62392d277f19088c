"""The speed of pfl on a federated row of beside_plain.py, with its data on the GPU."""

import asyncio
import itertools
import random
import time

import torch
from pfl.aggregate.simulate import SimulatedBackend
from pfl.algorithm import FederatedAveraging, NNAlgorithmParams
from pfl.callback.base import TrainingProcessCallback
from pfl.data.dataset import Dataset
from pfl.data.federated_dataset import FederatedDataset
from pfl.hyperparam import NNEvalHyperParams, NNTrainHyperParams
from pfl.metrics import Metrics
from pfl.model.pytorch import PyTorchModel

from networks import WORKLOADS, loss_of

#: pfl evaluates the clients of the first round, which is therefore not timed.
ROUNDS = 3


class RoundClock(TrainingProcessCallback):
    def __init__(self):
        self.ends = []

    def after_central_iteration(self, aggregate_metrics, model, *, central_iteration):
        if torch.cuda.is_available():
            torch.cuda.synchronize()
        self.ends.append(time.perf_counter())
        return False, Metrics()


def pfl_speed(row, device="cuda"):
    """Returns gradients per second."""
    make_model, make_data, batch_size, _ = WORKLOADS[row.workload]
    size, module, clock = batch_size * row.local_steps, make_model().to(device), RoundClock()
    data = [tensor.to(device).split(size) for tensor in make_data(row.nodes * size)]
    module.loss = lambda inputs, targets: loss_of(module(inputs), targets)
    module.metrics = lambda *_: {}
    cohorts = (random.sample(range(row.nodes), row.cohort) for _ in itertools.count())
    ids = itertools.chain.from_iterable(cohorts)
    clients = FederatedDataset(lambda i: Dataset([part[i] for part in data]), lambda: next(ids))
    asyncio.set_event_loop(asyncio.new_event_loop())
    FederatedAveraging().run(
        NNAlgorithmParams(
            central_num_iterations=ROUNDS,
            evaluation_frequency=ROUNDS,
            train_cohort_size=row.cohort,
            val_cohort_size=0,
        ),
        model=PyTorchModel(
            module,
            local_optimizer_create=lambda parameters, lr: torch.optim.SGD(
                parameters, lr, fused=True
            ),
            central_optimizer=torch.optim.SGD(module.parameters(), lr=1),
        ),
        backend=SimulatedBackend(clients, val_data=None),
        model_train_params=NNTrainHyperParams(
            local_num_epochs=1, local_learning_rate=0.01, local_batch_size=batch_size
        ),
        model_eval_params=NNEvalHyperParams(local_batch_size=None),
        callbacks=[clock],
        send_metrics_to_platform=False,
    )
    return (ROUNDS - 1) * row.cohort * row.local_steps / (clock.ends[-1] - clock.ends[0])
