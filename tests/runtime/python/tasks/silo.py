"""A task whose nodes read their own files from the working directory."""

import os

import numpy as np
import torch

from caps_runtime import Task


class NoisySamples:
    """Owns a generator, which must be seeded for each batch although it is created late."""

    def __init__(self, file):
        self.rows = torch.from_numpy(np.loadtxt(file, delimiter=",", skiprows=1)).float()
        self.noise = np.random.default_rng()

    def __len__(self):
        return len(self.rows)

    def __getitem__(self, index):
        return self.rows[index, :-1] + self.noise.normal(0, 0.1), self.rows[index, -1].long()


def task():
    model = torch.nn.Sequential(
        torch.nn.Linear(3, 5), torch.nn.BatchNorm1d(5), torch.nn.ReLU(), torch.nn.Linear(5, 3)
    )
    # Only the head's test set is evaluated.
    test = "test.csv" if os.path.exists("test.csv") else "sample.csv"
    return Task(model, lambda node: NoisySamples(f"train-{node}.csv"), NoisySamples(test))
