"""Predicts a label from one private code per sample, for test_noise.py.

The table of codes starts at zero. After one step with a learning rate of 1, it holds the negated
noised gradient, and the row of a code that no sample has is pure noise.
"""

import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps

PRIVATE_CODES = torch.randperm(200, generator=torch.Generator().manual_seed(0))[:32]


def task(dtype="float64", rows=200):
    model = nn.Sequential(nn.Embedding(rows, 64), nn.Linear(64, 2)).to(getattr(torch, dtype))
    nn.init.zeros_(model[0].weight)
    return caps.Task(model, TensorDataset(PRIVATE_CODES, torch.arange(32) % 2))
