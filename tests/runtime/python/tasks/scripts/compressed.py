"""Checks `compress_gradients` against plain DDP. It runs on three ranks, real or simulated."""

import copy
import io
import math
import sys

import torch
import torch.distributed as dist
from torch import nn
from torch.nn.parallel import DistributedDataParallel
from torch.testing import assert_close

import caps_runtime

dist.init_process_group("gloo")
rank, size = dist.get_rank(), dist.get_world_size()
torch.manual_seed(rank)


def both(module, lossless=False, **options):
    """Returns a plain and a compressed replica."""
    plain, compressed = (
        DistributedDataParallel(copy.deepcopy(module), **options) for _ in range(2)
    )
    return plain, caps_runtime.compress_gradients(compressed, lossless=lossless)


def flat(tensors):
    return torch.cat([tensor.detach().flatten() for tensor in tensors])


def assert_same_on_all_ranks(values):
    own = values.view(torch.uint8)
    dist.broadcast(first := own.clone(), 0)
    assert torch.equal(own, first)


class Given(nn.Module):
    """Its gradients are its arguments."""

    def __init__(self, gradients):
        super().__init__()
        self.weights = nn.ParameterList(
            nn.Parameter(torch.zeros_like(gradient)) for gradient in gradients
        )

    def forward(self, gradients):
        return sum((weight * gradient).sum() for weight, gradient in zip(self.weights, gradients))


def check_mean(gradients, rtol, **options):
    """Compares the compressed mean of the ranks' `gradients` with that of plain DDP.

    The tolerance is relative, so zeros and non-finite values must be exact.
    """
    pair = both(Given(gradients), **options)
    for model in pair:
        model(gradients).backward()
    expected, found = (flat(parameter.grad for parameter in model.parameters()) for model in pair)
    assert_close(found, expected, rtol=rtol, atol=0, equal_nan=True)
    if "process_group" not in options:
        assert_same_on_all_ranks(found)


def check_values():
    shapes = (), (0,), (1,), (70,), (100, 3), (3, 100), (40, 50), (9, 4, 3, 3)
    dense = [1 + torch.rand(shape) for shape in shapes]
    dense[-1] = dense[-1].contiguous(memory_format=torch.channels_last)
    sparse = [
        (-1) ** index * gradient * (torch.rand_like(gradient) < 0.01)
        for index, gradient in enumerate(dense)
    ]
    for gradients in dense, sparse:
        check_mean(gradients, 2e-3)
        check_mean(gradients, 1e-6, lossless=True)
    check_mean([gradient.double() * 1e-200 for gradient in sparse], 1e-14)
    check_mean([gradient.half() for gradient in sparse], 3e-3)
    check_mean([torch.zeros(40, 50) * (-1) ** rank], 0)
    check_mean([(1 + torch.rand(76, 32)) * torch.logspace(-37, 38, 76)[:, None]], 2e-3)
    for gradients in dense, sparse:
        gradients[3][20 * rank] = gradients[6][rank, rank] = (math.inf, -math.inf, math.nan)[rank]
        check_mean(gradients, 2e-3)
    group = dist.new_group([1, 2])
    if rank > 0:
        check_mean(dense, 2e-3, process_group=group)


def network(sparse=False):
    layers = nn.Flatten(), nn.Linear(64, 40), nn.Tanh(), nn.Linear(40, 1)
    return nn.Sequential(nn.Embedding(200, 32, sparse=sparse), *layers)


def loss_of(model, step):
    words = torch.randint(200, (8, 2), generator=torch.Generator().manual_seed(size * step + rank))
    return (model(words) - words[:, :1] % 2).square().mean()


def train(model, optimizer, steps, accumulates=False):
    for step in steps:
        optimizer.zero_grad()
        if accumulates:
            with model.no_sync():
                loss_of(model, 100 + step).backward()
        loss_of(model, step).backward()
        optimizer.step()


def sgd(model):
    return torch.optim.SGD(model.parameters(), 0.05, momentum=0.9)


def adam(model):
    return torch.optim.Adam(model.parameters(), 0.01)


def check_training(loop, module=None, **options):
    """Compares the weights after `loop` with those of plain DDP.

    The small bucket size makes DDP rebuild its one bucket as several after the first step.
    """
    pair = both(module or network(), bucket_cap_mb=0.001, **options)
    start = flat(pair[0].parameters())
    for model in pair:
        loop(model)
    expected, found = (flat(model.parameters()) for model in pair)
    assert (found - expected).norm() < 0.02 * (expected - start).norm()
    assert_same_on_all_ranks(found)


def uneven_inputs(model):
    with model.join():
        train(model, sgd(model), range(3 + rank))


def scaled_loss(model):
    scaler, optimizer = torch.amp.GradScaler("cpu", init_scale=2.0**40), sgd(model)
    for step in range(4):
        optimizer.zero_grad()
        overflow = 1e38 if (step, rank) == (1, 1) else 1
        scaler.scale(overflow * loss_of(model, step)).backward()
        scaler.step(optimizer)
        scaler.update()
    assert scaler.get_scale() == 2.0**39


def check_checkpoint():
    """Training that resumes from a checkpoint must give the same bits.

    With `find_unused_parameters`, DDP keeps its buckets fixed, and thus the order of each sum.
    """
    first, second = (both(network(), find_unused_parameters=True)[1] for _ in range(2))
    train(first, optimizer := adam(first), range(2))
    torch.save(first, io.BytesIO())
    second.load_state_dict(first.state_dict())
    (resumed := adam(second)).load_state_dict(copy.deepcopy(optimizer.state_dict()))
    train(first, optimizer, range(2, 4))
    train(second, resumed, range(2, 4))
    assert torch.equal(flat(first.parameters()), flat(second.parameters()))


check_values()
check_training(lambda model: train(model, adam(model), range(6)))
check_training(
    lambda model: train(model, sgd(model), range(4), accumulates=True), gradient_as_bucket_view=True
)
check_training(lambda model: train(model, sgd(model), range(4)), static_graph=True)
partly_used = network()
partly_used.unused = nn.Parameter(torch.ones(500))
check_training(
    lambda model: train(model, adam(model), range(3)), partly_used, find_unused_parameters=True
)
check_training(scaled_loss)
check_checkpoint()
check_training(uneven_inputs)
if "--sparse" in sys.argv:
    check_training(lambda model: train(model, sgd(model), range(3)), network(sparse=True))
dist.destroy_process_group()
