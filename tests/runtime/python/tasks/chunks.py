"""A float64 task with one batch per node, whose parameters split into chunks of several shapes."""

import torch
from torch import nn

import caps_runtime as caps


def make_model():
    torch.manual_seed(3)
    features = nn.Conv1d(3, 8, 2, bias=False), nn.BatchNorm1d(8), nn.Tanh(), nn.Flatten()
    return nn.Sequential(*features, nn.Linear(16, 10)).double()


def batch(node):
    generator = torch.Generator().manual_seed(node)
    inputs = torch.randn(8, 3, 3, generator=generator) + node / 2
    return inputs.double(), torch.randint(10, (8,), generator=generator)


def make_task():
    def data(node):
        return torch.utils.data.TensorDataset(*batch(node))

    return caps.Task(make_model(), data, data(0))
