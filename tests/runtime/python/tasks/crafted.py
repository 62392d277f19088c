"""Weights with which a head asks whether a node has a row whose first feature is positive."""

import sys

import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps

ROWS, HIDDEN, CLASSES = 64, 65, 16


def crafted_weights(dtype):
    """Returns the four parameters of a perceptron with two inputs.

    Hidden unit 0 makes the logits of such a row overflow. The others are large constants whose
    weighted sums cancel, so that rounding errors decide the prediction for every other row.
    """
    random = torch.Generator().manual_seed(0)
    half = HIDDEN // 2
    values = 2.0**40 * (1 + torch.rand(half, generator=random, dtype=torch.float64))
    factors = 2.0**40 * torch.randn(CLASSES, half, generator=random, dtype=torch.float64)
    order = torch.randperm(half, generator=random)
    first = torch.zeros(HIDDEN, 2, dtype=torch.float64)
    first[0, 0] = torch.finfo(dtype).max ** 0.47  # with more, the run counts as diverged
    bias = torch.cat([torch.zeros(1), values, values[order]])
    second = torch.cat([first[0, 0].expand(CLASSES, 1), factors, -factors[:, order]], dim=1)
    return [x.to(dtype) for x in (first, bias, second, torch.zeros(CLASSES))]


def rows(node):
    """Node 1 has such a row. In all else that the weights use, the nodes' rows are equal."""
    features = torch.tensor([-1.0 - node, 1.0]).repeat(ROWS, 1)
    features[7, 0] = 1e30 if node == 1 else -9
    return features, torch.arange(ROWS) % CLASSES


def task(dtype="float32", reaction="none", has_step=False, prefetch=0):
    """`reaction` is what the loss does if it is not finite."""
    dtype = getattr(torch, dtype)
    model = nn.Sequential(nn.Linear(2, HIDDEN), nn.ReLU(), nn.Linear(HIDDEN, CLASSES)).to(dtype)

    def loss(model, batch):
        result = nn.functional.cross_entropy(model(batch[0].to(dtype)), batch[1])
        if result.isfinite() or reaction == "none":
            return result
        if reaction == "exit":
            sys.exit(1)
        if reaction == "raise":
            raise ValueError("the loss is not finite")
        return torch.zeros(())

    def step(model, batch, optimizer):
        optimizer.zero_grad()
        (result := loss(model, batch)).backward()
        optimizer.step()
        return result

    for parameter, value in zip(model.parameters(), crafted_weights(dtype)):
        parameter.data.copy_(value)
    # With data.node_sizes, the trials read only the test set. One row hides the rounding from them,
    # as a head would by sending these weights later.
    test = TensorDataset(torch.tensor([[-5.0, 0.0]]), torch.tensor([0]))
    result = caps.Task(model, lambda node: TensorDataset(*rows(node)), test, loss=loss)
    result.prefetch = prefetch
    if has_step:
        result.step, result.optimizer = step, lambda x: torch.optim.SGD(x.parameters(), lr=0.1)
    return result
