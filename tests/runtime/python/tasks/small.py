"""Small tasks, some of which fail on request."""

import os
import random
import signal
import subprocess
import time
from pathlib import Path

import numpy as np
import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps


class Augmented(torch.utils.data.Dataset):
    def __init__(self, size):
        self.x = torch.randn(size, 4)
        self.y = (self.x[:, 0] > 0).long()

    def __len__(self):
        return len(self.x)

    def __getitem__(self, index):
        return self.x[index] + 0.1 * (torch.randn(4) + np.random.rand() + random.random()), self.y[
            index
        ]


def make_task(**options):
    print("options:", options)
    frozen = nn.Linear(4, 8).requires_grad_(False)
    model = nn.Sequential(frozen, nn.BatchNorm1d(8), nn.Dropout(0.3), nn.Linear(8, 2))
    train = Augmented(24)
    return caps.Task(model, train, Augmented(8), labels=train.y)


def observed():
    """Tracks a minimum and a maximum, which start at infinity, as quantization does."""
    task = make_task()
    task.model.append(torch.ao.quantization.MinMaxObserver())
    return task


def counts_threads():
    Path("threads").write_text(str(torch.get_num_threads()))
    return make_task()


def wide():
    """Large enough that BLAS splits its products across threads."""
    model = nn.Sequential(nn.Linear(700, 500), nn.ReLU(), nn.Linear(500, 10))
    return caps.Task(model, TensorDataset(torch.randn(99, 700), torch.randint(10, (99,))))


def only_at_head():
    """Fails to load in node processes."""
    head = Path("head")
    client = Path(f"/proc/{os.getppid()}/comm").read_text()  # "caps:PID"
    if not head.exists():
        head.write_text(client)
    if head.read_text() != client:
        raise FileNotFoundError("flowers.csv")
    return make_task()


def failing(how):
    task = make_task()
    task.model[3].register_buffer("table", torch.zeros(2, 2))
    history = []

    def loss(model, batch):
        if how == "hidden_state":
            history.append(None)
        elif model.training and model[1].num_batches_tracked == 4:
            fail(how, model)
        return model(batch[0]).square().mean() + len(history)

    task.loss = loss
    if how == "evaluation":
        task.metrics = lambda model, _: {"x": 1 / (4 - int(model[1].num_batches_tracked))}
    if how == "version":
        task.protocol_version = 0
    return task


def poisoned(nodes, samples, gradient_only=False):
    """The first `samples` of the 16 samples of each of `nodes` give a NaN."""
    inputs = torch.randn(16, 4)

    def train(node):
        poison = (torch.arange(16) < samples) & (node in nodes)
        return torch.utils.data.TensorDataset(inputs, poison)

    def loss(model, batch):
        result = model(batch[0]).square().mean()
        if not batch[1].any():
            return result
        return result + (0 * result).sqrt() if gradient_only else result * torch.nan

    return caps.Task(nn.Linear(4, 1), train, train(-1), loss=loss)


def fail(how, model):
    if how == "exception":
        raise ValueError("bad batch")
    if how == "crash":
        os.kill(os.getpid(), signal.SIGSEGV)
    if how == "constant":
        model[3].table.data += 1
    if how == "hang":
        print("hanging", subprocess.Popen(["sleep", "600"]).pid)
        time.sleep(600)


def per_node(dtype):
    """Node i has sequences of the value i + 1, so the loss shows which data was used."""
    model = nn.Linear(1, 1).to(getattr(torch, dtype))

    def loss(model, batch):
        output = model(torch.ones(1, 1, dtype=model.weight.dtype))
        return batch.mean() + 0 * output.sum(), {"bytes": output.element_size()}

    def data(node):
        return [torch.full((node,), float(node))] * 4

    return caps.Task(
        model,
        train=lambda node: data(node + 1),
        test=data,
        loss=loss,
        collate=torch.cat,
        count=len,
        metrics=lambda _, batch: {"square": batch.square().mean()},
        perplexity=True,
    )


class Counting(nn.Linear):
    """Saves its number of steps as extra state that is not a tensor."""

    def __init__(self):
        super().__init__(2, 1)
        self.calls = 0

    def forward(self, x):
        self.calls += self.training
        return super().forward(x)

    def get_extra_state(self):
        return {"calls": self.calls, "version": (1, "a")}

    def set_extra_state(self, state):
        self.calls = state["calls"]


def ragged():
    """Sequences of different lengths; any order has a batch of two that is empty."""
    return caps.Task(
        Counting(),
        train=[torch.randn(length, 2) for length in (0, 0, 0, 0, 0, 1, 3, 9)],
        loss=lambda model, batch: model(batch).square().mean(),
        collate=torch.cat,
        count=len,
    )


def class_weighted(scale):
    """The mean divides by the sum of the class weights in a batch."""
    inputs = torch.randn(32, 4)
    labels = (inputs[:, 0] > 0.8).long()
    weights = scale / torch.bincount(labels)
    data = list(zip(inputs, labels))
    return caps.Task(
        nn.Linear(4, 2),
        data,
        data,
        loss=lambda model, batch: nn.functional.cross_entropy(model(batch[0]), batch[1], weights),
        count=lambda batch: weights[batch[1]].sum(),
    )


class Mixture(nn.Module):
    """Has stacked experts, and two embeddings that are tied to each other but not to the head."""

    def __init__(self):
        super().__init__()
        self.head = nn.Linear(8, 16)
        self.source, self.target = nn.Embedding(16, 8), nn.Embedding(16, 8)
        self.target.weight = self.source.weight
        self.experts = nn.Parameter(torch.randn(3, 12, 8) / 4)
        self.body = nn.Linear(12, 8)

    def forward(self, tokens):
        embedded = self.source(tokens[:, 0]) + self.target(tokens[:, 1])
        return self.head(
            self.body(sum(torch.tanh(embedded @ expert.T) for expert in self.experts)).tanh()
        )


def mixture():
    data = list(zip(torch.randint(16, (64, 2)), torch.randint(16, (64,))))
    return caps.Task(Mixture().double(), data)
