"""One model, of which `compiled` selects the modules that torch.compile wraps."""

from collections import OrderedDict

import torch
from torch import nn

import caps_runtime as caps


def task(compiled=False):
    x = torch.randn(16, 3, generator=torch.Generator().manual_seed(0))
    data = torch.utils.data.TensorDataset(x, (x[:, 0] > 0).long())

    def wrap(module):
        return torch.compile(module, backend="eager") if compiled else module

    body = nn.Sequential(nn.Linear(3, 4).requires_grad_(False), nn.Linear(4, 4), nn.BatchNorm1d(4))
    model = wrap(nn.Sequential(OrderedDict(body=wrap(body), head=nn.Linear(4, 2))))
    return caps.Task(
        model,
        data,
        data,
        optimizer=lambda model: torch.optim.Adam(model.parameters(), lr=0.1),
        state=["body.2.running_mean"],
    )
