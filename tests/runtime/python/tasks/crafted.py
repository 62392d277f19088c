"""An attack on DP-SGD for test_sensitivity.py.

A malicious head chooses the weights so as to learn whether a node has a row whose first feature is
positive.
"""

import sys

import torch
from torch import nn
from torch.utils.data import TensorDataset

import caps_runtime as caps

ROWS, HIDDEN, CLASSES = 64, 65, 16


def crafted_weights(dtype):
    """Returns the four parameters of a perceptron with two inputs.

    Hidden unit 0 makes the logits of such a row overflow. The others have large values whose
    weighted sums cancel, so that rounding errors decide the prediction for every other row.
    """
    random = torch.Generator().manual_seed(0)
    half = HIDDEN // 2
    values = 2.0**40 * (1 + torch.rand(half, generator=random, dtype=torch.float64))
    factors = 2.0**40 * torch.randn(CLASSES, half, generator=random, dtype=torch.float64)
    order = torch.randperm(half, generator=random)
    first = torch.zeros(HIDDEN, 2, dtype=torch.float64)
    first[0, 0] = torch.finfo(dtype).max ** 0.47  # with more, the run counts as diverged
    first[1:, 1] = torch.cat([values, values[order]])
    second = torch.cat([first[0, 0].expand(CLASSES, 1), factors, -factors[:, order]], dim=1)
    return [
        parameter.to(dtype)
        for parameter in (first, torch.zeros(HIDDEN), second, torch.zeros(CLASSES))
    ]


def rows(node):
    """Node 1 has such a row. Otherwise, the nodes' rows are equal."""
    features = torch.tensor([-1.0, 1.0]).repeat(ROWS, 1)
    features[7, 0] = 1e30 if node == 1 else -1
    return features, torch.arange(ROWS) % CLASSES


def round_batches_differently(module, inputs, hidden):
    """Adds one rounding error of bfloat16 to hidden unit 1 if the batch has several rows.

    Real kernels round differently for each batch size, but only with some libraries and dtypes.
    This forward hook lets the attack succeed everywhere, unless each row has its own pass.
    """
    factors = torch.ones_like(hidden)
    factors[:, 1] += torch.finfo(torch.bfloat16).eps * (len(hidden) > 1)
    return hidden * factors


def task_that_fails_late():
    """Its step raises an exception on all training rows, but only after the optimizer's update."""

    def step(model, batch, optimizer):
        optimizer.zero_grad()
        (loss := nn.functional.cross_entropy(model(batch[0]), batch[1])).backward()
        optimizer.step()
        if batch[0].min() > 0:
            raise ValueError("too late")
        return loss

    model = nn.Linear(2, 2, bias=False)
    nn.init.zeros_(model.weight)
    inputs, labels = 1 + torch.rand(ROWS, 2), torch.zeros(ROWS, dtype=torch.long)
    test = TensorDataset(-torch.ones(4, 2), torch.arange(4) % 2)  # the dry runs read only these
    return caps.Task(
        model,
        lambda node: TensorDataset(inputs + node, labels),
        test,
        step=step,
        optimizer=lambda module: torch.optim.SGD(module.parameters(), lr=0.1),
    )


def task(dtype="float32", reaction="none", has_step=False):
    """`reaction` is what the loss does if it is not finite."""
    dtype = getattr(torch, dtype)
    model = nn.Sequential(nn.Linear(2, HIDDEN), nn.ReLU(), nn.Linear(HIDDEN, CLASSES)).to(dtype)
    model[1].register_forward_hook(round_batches_differently)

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
    # With data.node_sizes, the dry runs read only the test set. Its rows activate no hidden unit,
    # so the dry runs pass, as they would if a head sent these weights later.
    test = TensorDataset(-1 - torch.rand(4, 2), torch.arange(4))
    result = caps.Task(model, lambda node: TensorDataset(*rows(node)), test, loss=loss)
    if has_step:
        result.step, result.optimizer = (
            step,
            lambda model: torch.optim.SGD(model.parameters(), lr=0.1),
        )
    return result
