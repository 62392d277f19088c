"""A model whose gradients are outside the range of float16."""

import torch
from torch import nn

import caps_runtime as caps


class Gain(nn.Module):
    def __init__(self):
        super().__init__()
        self.weight = nn.Parameter(torch.ones(4))
        self.register_buffer("calls", torch.zeros((), dtype=torch.int64))

    def forward(self, x):
        self.calls += self.training
        return (x.to(self.weight) * self.weight).float()


def gain(dtype="float16", factor=1e-8, own_optimizer=False):
    """The gradient of each output is smaller than `factor`."""
    return caps.Task(
        Gain().to(getattr(torch, dtype)),
        list(torch.arange(32.0).view(8, 4) / 32 + 0.5),
        loss=lambda model, batch: factor * model(batch).square().mean(),
        optimizer=(lambda model: torch.optim.Adam(model.parameters(), 0.01))
        if own_optimizer
        else None,
    )
