"""Tasks whose scores reveal which samples they come from. The loss of a sample is its value."""

import importlib
import random
import sys
from pathlib import Path

import numpy as np
import pandas as pd
import torch
from torch import nn
from torch.utils.data import ConcatDataset, Subset, TensorDataset, random_split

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


class Doubled(torch.utils.data.Dataset):
    def __init__(self, source):
        self.source = source

    def __len__(self):
        return len(self.source)

    def __getitem__(self, index):
        return 2 * self.source[index]


def own_split(form):
    values, model = torch.arange(30.0), nn.Linear(1, 1)
    if form.startswith("writes"):
        Path("notes.txt").write_text(form)
    if form.endswith("own_seed"):
        torch.manual_seed(0)
    generator = {"generator": torch.Generator().manual_seed(2)} if form == "own_generator" else {}
    parts = random_split(values, [10] * 3, **generator)
    if form == "shards":  # only the nodes' shares are random
        return caps.Task(model, lambda node: parts[node], Subset(-values, range(10)), loss)
    if form == "wrapped":
        validation = ConcatDataset([Doubled(Subset(values / 2, parts[1].indices))])
        return caps.Task(model, parts[0], -values, loss, validation=validation)
    return caps.Task(model, parts[0], parts[1], loss)


def noisy(x):
    return x + torch.rand(3)


def other_split(form):
    values, model = torch.arange(60.0), nn.Linear(1, 1)
    if form == "numpy_seed":
        np.random.seed(2)
    if form == "python_seed":
        random.seed(2)
    if form == "synthetic":
        values = torch.randn(60)
    if form == "scripted":
        torch.jit.script(noisy)(torch.rand(3))
    if form == "imported":
        sys.path.insert(0, ".")
    if form == "generated":  # and only the order of the training samples is random
        test = torch.rand(9) + torch.from_numpy(np.random.rand(9) + np.random.choice(5, 9)).float()
        return caps.Task(model, values[torch.randperm(60)], test, loss)
    if form == "scaled":  # by a statistic of random training samples
        scale = values[20:][torch.randperm(40)[:9]].mean()
        test = TensorDataset(values[:20] / scale, torch.arange(20) % 3)
        train = TensorDataset(values[20:] / scale, torch.arange(40) % 3)
        return caps.Task(model, train, test, lambda own, batch: loss(own, batch[0]))
    if form == "clients":  # they get random parts of a separate test set
        shares = random_split(-values, [15] * 4)
        return caps.Task(model, values, lambda node: shares[node], loss)
    if form == "noisy_labels":
        x, y = torch.arange(120.0).view(60, 2)[torch.randperm(60)], torch.randint(3, (60,))
        train, test = TensorDataset(x[20:], y[20:]), TensorDataset(x[:20], y[:20])
        return caps.Task(model, train, test, lambda own, batch: loss(own, batch[0][:, 0]))
    if form == "large":  # too large to read
        train, test = random_split(torch.arange(30_000.0), [0.9, 0.1])
        return caps.Task(model, train, Doubled(test), loss)
    rows = {
        "synthetic": lambda: torch.randperm(60)[:20],
        "numpy_seed": lambda: np.random.permutation(60)[:20],
        "scikit_learn": lambda: np.random.mtrand._rand.permutation(60)[:20],  # as it does
        "pandas": lambda: pd.Series(range(60)).sample(20).tolist(),
        "python": lambda: random.sample(range(60), 20),
        "derived_seed": lambda: np.random.default_rng(np.random.randint(99)).permutation(60)[:20],
        "numpy_mask": lambda: np.random.rand(60) > 0.5,
        "sorted": lambda: torch.rand(60).argsort()[:20],
        "multinomial": lambda: torch.multinomial(torch.ones(60), 20),
        "each_row": lambda: np.array([np.random.rand() < 0.3 for _ in range(60)]),
        "permutation": lambda: np.random.permutation(60)[:20],
        "python_seed": lambda: random.sample(range(60), 20),
        "torch_mask": lambda: torch.rand(60) > 0.5,
        "folds": lambda: torch.randint(3, (60,)) == 0,
        "imported": lambda: importlib.import_module("rows").ROWS,
        "shuffled_test": lambda: torch.randperm(20),
        "scripted": lambda: slice(20),
    }[form]()
    test = values[rows]
    train = values[~torch.isin(values, test)]
    return caps.Task(model, train / train.std(), test / train.std(), loss)


def unchecked_split(form, split_seed=None):
    """The check of splits cannot compare these sets."""
    values = torch.arange(30_000.0 if form == "large" else 60.0)
    if form == "writes":
        Path("notes.txt").write_text(form)
    rows = np.random.default_rng(split_seed or np.random.randint(99)).permutation(len(values))
    np.random.rand()
    return caps.Task(nn.Linear(1, 1), values[rows[20:]], values[rows[:20]], loss)


def cached(folder):
    Path(folder).mkdir(exist_ok=True)
    for row in np.random.permutation(60)[:20]:
        torch.save(torch.tensor(float(row)), f"{folder}/{row}.pt")
    return caps.Task(nn.Linear(1, 1), torch.arange(9.0), -torch.arange(5.0), loss)


def episodes():
    """Each sample only stands for a random number."""
    return caps.Task(
        nn.Linear(1, 1),
        torch.ones(6),
        range(1),
        lambda model, _: loss(model, torch.rand(1)),
        validation=range(1),
    )
