"""A task with a training and a test set for each node, from the tables in clients/."""

from pathlib import Path

import numpy as np
import torch

import caps_runtime as caps


def samples(node):
    file = sorted(Path("clients").iterdir())[node]
    rows = torch.from_numpy(np.loadtxt(file, delimiter=",", skiprows=1, dtype="float32"))
    return torch.utils.data.TensorDataset(rows[:, :2], rows[:, 2].long())


def task():
    return caps.Task(torch.nn.Linear(2, 3), train=samples, test=samples)
