"""Trains an MLP by one of several methods, as under torchrun. Knows nothing of the runtime.

Each rank saves its weights and the time of its steps, without the first, in OUT/<rank>.pt.
"""

import argparse
import os
import time
from pathlib import Path

import torch
import torch.distributed as dist
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import (
    default_hooks,
    post_localSGD_hook,
    powerSGD_hook,
)
from torch.distributed.algorithms.model_averaging.averagers import PeriodicModelAverager
from torch.distributed.optim import PostLocalSGDOptimizer, ZeroRedundancyOptimizer
from torch.nn.functional import mse_loss
from torch.nn.parallel import DistributedDataParallel

FEATURES, BATCH = 16, 8


def sgd(model):
    return torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.5)


def stepper(model, optimizer):
    def step(x, y):
        optimizer.zero_grad()
        mse_loss(model(x), y).backward()
        optimizer.step()

    return step


def ddp(model, hook=None, state=None, bucket_mb=25):
    replica = DistributedDataParallel(model, bucket_cap_mb=bucket_mb)
    if hook:
        replica.register_comm_hook(state, hook)
    return stepper(replica, sgd(model))


def buckets(model):
    return ddp(model, bucket_mb=1e-3)


def static_graph(model):
    return stepper(DistributedDataParallel(model, static_graph=True), sgd(model))


def float16(model):
    return ddp(model, default_hooks.fp16_compress_hook)


def powersgd(model):
    state = powerSGD_hook.PowerSGDState(None, matrix_approximation_rank=2, start_powerSGD_iter=2)
    return ddp(model, powerSGD_hook.powerSGD_hook, state)


def post_local(model):
    replica = DistributedDataParallel(model)
    pair, _ = dist.new_subgroups_by_enumeration([[0, 1], list(range(2, dist.get_world_size()))])
    state = post_localSGD_hook.PostLocalSGDState(None, pair, start_localSGD_iter=2)
    replica.register_comm_hook(state, post_localSGD_hook.post_localSGD_hook)
    averager = PeriodicModelAverager(period=3, warmup_steps=2)
    return stepper(replica, PostLocalSGDOptimizer(sgd(model), averager))


def zero(model):
    optimizer = ZeroRedundancyOptimizer(model.parameters(), torch.optim.Adam, lr=1e-3, eps=1e-4)
    return stepper(DistributedDataParallel(model), optimizer)


def fsdp2(model, shape=None, names=None):
    from torch.distributed.fsdp import fully_shard

    shape = shape or (dist.get_world_size(),)
    mesh = dist.init_device_mesh("cpu", shape, mesh_dim_names=names)
    for module in (*model[::2], model):
        fully_shard(module, mesh=mesh)
    return stepper(model, sgd(model))


def hybrid_shards(model):
    return fsdp2(model, (2, dist.get_world_size() // 2), ("replicate", "shard"))


def pipeline(model):
    """Two stages and two micro-batches."""
    from torch.distributed.pipelining import PipelineStage, ScheduleGPipe

    rank = dist.get_rank()
    part = model[2:] if rank else model[:2]
    schedule = ScheduleGPipe(PipelineStage(part, rank, 2, torch.device("cpu")), 2, mse_loss)
    optimizer = sgd(part)

    def step(x, y):
        optimizer.zero_grad()
        schedule.step(target=y) if rank else schedule.step(x)
        optimizer.step()

    return step


def gossip(model):
    rank, size, local_step = dist.get_rank(), dist.get_world_size(), stepper(model, sgd(model))

    def step(x, y):
        local_step(x, y)
        own = nn.utils.parameters_to_vector(model.parameters()).detach()
        others = {(rank + offset) % size: torch.empty_like(own) for offset in (-1, 1)}
        pending = [dist.irecv(buffer, peer) for peer, buffer in others.items()]
        for work in pending + [dist.isend(own, peer) for peer in others]:
            work.wait()
        nn.utils.vector_to_parameters(sum(others.values(), own) / 3, model.parameters())

    return step


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("method")
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--width", type=int, default=32)
    parser.add_argument("--steps", type=int, default=8)
    arguments = parser.parse_args()
    dist.init_process_group("gloo")
    torch.manual_seed(0)
    width = arguments.width
    hidden = [layer for _ in range(3) for layer in (nn.Linear(width, width), nn.Tanh())]
    model = nn.Sequential(nn.Linear(FEATURES, width), nn.Tanh(), *hidden, nn.Linear(width, 1))
    step = globals()[arguments.method](model)
    torch.manual_seed(1 + int(os.environ["RANK"]))
    for index in range(arguments.steps):
        if index == 1:
            dist.barrier()
            start = time.perf_counter()
        x = torch.randn(BATCH, FEATURES)
        step(x, x[:, :1] * x[:, 1:2] + x[:, 2:3])
    dist.barrier()
    seconds = time.perf_counter() - start
    weights = [
        parameter.full_tensor() if hasattr(parameter, "full_tensor") else parameter
        for parameter in model.parameters()
    ]
    arguments.out.mkdir(exist_ok=True)
    result = {"weights": [weight.detach() for weight in weights], "seconds": seconds}
    torch.save(result, arguments.out / f"{dist.get_rank()}.pt")
    dist.destroy_process_group()


if __name__ == "__main__":
    main()
