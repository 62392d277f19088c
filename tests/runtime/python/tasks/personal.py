"""Clients that disagree about the labels, and a model with a memory bank."""

from collections import OrderedDict

import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps


def shard(node):
    generator = torch.Generator().manual_seed(node)
    inputs = torch.randn(16 + 8 * node, 3, generator=generator, dtype=torch.float64)
    return TensorDataset(inputs * (1 + node) + node, (inputs[:, 0] > 0).long() ^ node % 2)


def classifier():
    torch.manual_seed(0)
    layers = OrderedDict(
        body=nn.Linear(3, 5, bias=False),
        norm=nn.BatchNorm1d(5),
        tanh=nn.Tanh(),
        head=nn.Linear(5, 2),
    )
    return nn.Sequential(layers).double()


def disagreeing():
    return caps.Task(classifier(), shard, shard)


def unequal_scales():
    def test(node):
        inputs, labels = shard(node).tensors
        return TensorDataset(inputs * 1e4**node, 1 - labels)

    return caps.Task(nn.Linear(3, 2).double(), shard, test)


class Annealed(nn.Linear):
    """Its temperature is not in the state dictionary."""

    def __init__(self):
        super().__init__(3, 2, dtype=torch.float64)
        self.temperature = 2.0

    def forward(self, x):
        if self.training:
            self.temperature *= 0.9
        return super().forward(x) / self.temperature


def annealed():
    return caps.Task(Annealed(), shard, shard)


class Memory(nn.Module):
    """Keeps recent outputs and their classes in a ring buffer, as contrastive methods do."""

    def __init__(self):
        super().__init__()
        self.layer = nn.Linear(4, 10)
        self.layer.bias.requires_grad_(False)
        self.register_buffer("outputs", torch.zeros(16, 10))
        self.register_buffer("classes", torch.zeros(16, dtype=torch.long))
        self.register_buffer("position", torch.tensor(0))
        self.register_buffer("mean", torch.zeros(10))
        self.register_buffer("cache", torch.zeros(10), persistent=False)

    def forward(self, x, y):
        output = self.layer(x)
        if self.training:
            rows = slice(int(self.position), int(self.position) + len(x))
            self.outputs[rows], self.classes[rows] = output.detach(), y
            self.position.add_(len(x)).remainder_(16)
            self.mean.lerp_(output.detach().mean(0), 0.1)
            self.cache.copy_(output.detach()[0])
        return nn.functional.cross_entropy(output, y)


def memory():
    def one_class(node):
        count = 4 + 4 * node
        return TensorDataset(torch.randn(count, 4), torch.full((count,), 3 + 6 * node))

    return caps.Task(Memory(), one_class, loss=lambda model, batch: model(*batch))


def step_counters():
    """With a learning rate of 1, each tensor counts the steps that it has kept."""
    model = nn.ParameterDict({name: nn.Parameter(torch.zeros(())) for name in ("body", "head")})
    model.register_buffer("passes", torch.zeros(()))

    def loss(model, _):
        if model.training:
            model.passes.add_(1)
        return -model["body"] - model["head"]

    return caps.Task(model, lambda _: [0] * 4, lambda _: [0], loss=loss)
