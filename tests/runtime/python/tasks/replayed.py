"""A task whose gradients a test can recompute."""

import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps


def make_task(adam=False, poison=None):
    torch.manual_seed(0)
    inputs = torch.randn(48, 4)
    train = TensorDataset(inputs.clone(), (inputs[:, 0] > 0).long())
    if poison is not None:
        train.tensors[0][poison] = float("nan")
    model = nn.Sequential(nn.Linear(4, 6), nn.Tanh(), nn.BatchNorm1d(6), nn.Linear(6, 2))
    model[0].bias.requires_grad_(False)
    return caps.Task(
        model, train, TensorDataset(inputs, train.tensors[1]), optimizer=make_adam if adam else None
    )


def make_adam(model):
    return torch.optim.Adam(
        [parameter for parameter in model.parameters() if parameter.requires_grad], lr=0.01
    )
