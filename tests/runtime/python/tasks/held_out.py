"""Tasks whose scores reveal which samples they come from. The loss of a sample is its value."""

import random

import torch
from torch import nn

import caps_runtime as caps


class Noisy(torch.utils.data.Dataset):
    """Ones, of which a fraction `rate` is changed in each read."""

    def __init__(self, rate):
        self.rate = rate

    def __len__(self):
        return 12

    def __getitem__(self, index):
        return torch.tensor(1.0 + (random.random() < self.rate))


class Stream(torch.utils.data.IterableDataset):
    def __iter__(self):
        return iter(torch.ones(12))


TRAINING_SETS = {
    "plain": lambda: Noisy(0),
    "augmented": lambda: Noisy(0.05),
    "one_augmented": lambda: lambda node: Noisy(0.5 * (node == 2)),
    "stream": Stream,
}


def loss(model, batch):
    return batch.mean() + 0 * model.weight.sum() + 0 * model.bias.sum()


def task(train="plain", validation=None):
    sets = {
        "common": torch.tensor([2.0, 4.0]),
        "own": lambda node: torch.full((node + 1,), 1.0 * node),
    }
    return caps.Task(
        nn.Linear(1, 1),
        TRAINING_SETS[train](),
        torch.zeros(2),
        loss,
        validation=sets.get(validation),
    )


def numbered(sizes=None):
    """Sample i has the value 2^i, so the sum of a set's values has one bit for each sample."""
    values = 2.0 ** torch.arange(sum(sizes or [20]), dtype=torch.float64)
    train = values if sizes is None else lambda node: values.split(sizes)[node]
    return caps.Task(nn.Linear(1, 1).double(), train, values, loss)


def episodes():
    """Each sample only stands for a random number."""
    return caps.Task(
        nn.Linear(1, 1),
        torch.ones(6),
        range(1),
        lambda model, _: loss(model, torch.rand(1)),
        validation=range(1),
    )
