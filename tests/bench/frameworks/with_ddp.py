"""One rank of a trial with PyTorch's DistributedDataParallel."""

import itertools
import sys
import time

import torch
from torch import distributed

import networks
import samples
from workloads import Trial


def main(trial):
    workload = trial.workload
    distributed.init_process_group("gloo")
    rank = distributed.get_rank()
    torch.manual_seed(trial.seed * workload.nodes + rank)
    model = torch.nn.parallel.DistributedDataParallel(
        networks.load_model(workload, trial.initial_weights),
        gradient_as_bucket_view=True,
        static_graph=True,
    )
    optimizer = networks.make_optimizer(workload, model.parameters())
    batches = samples.endless_batches(workload, samples.load(trial, "train"), rank)
    ends = []
    for batch in itertools.islice(batches, workload.length):
        optimizer.zero_grad()
        networks.loss(model, batch).backward()
        optimizer.step()
        ends.append(time.monotonic())
    if rank == 0:
        trial.write_times(ends)
        networks.save_model(model.module, trial.final_weights)
    distributed.destroy_process_group()


if __name__ == "__main__":
    main(Trial(sys.argv[1]))
