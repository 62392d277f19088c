"""A classifier with metrics that are not means over batches."""

import numpy as np
import torch

import caps_runtime as caps


def macro_f1(targets, logits):
    predicted = logits.argmax(1)
    return np.mean(
        [
            2
            * np.sum((predicted == label) & (targets == label))
            / np.sum([predicted == label, targets == label])
            for label in np.union1d(targets, predicted)
        ]
    )


class ClassCounts:
    """Has the interface of a torchmetrics object, and a vector as its result."""

    higher_is_better = False

    def reset(self):
        self.counts = torch.zeros(3)

    def update(self, logits, targets):
        self.counts += torch.bincount(targets, minlength=3)

    def compute(self):
        return self.counts


def samples(count, seed):
    generator = torch.Generator().manual_seed(seed)
    targets = torch.randint(3, (count,), generator=generator)
    inputs = torch.eye(3, 4)[targets] + torch.randn(count, 4, generator=generator) / 2
    return torch.utils.data.TensorDataset(inputs, targets)


def make_task():
    metrics = {"f1": macro_f1, "count": ClassCounts()}
    return caps.Task(
        torch.nn.Linear(4, 3), samples(60, 9), lambda node: samples(20, node), metrics=metrics
    )
