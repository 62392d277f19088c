"""A classification task with one corrupt sample, which only the task can see."""

import torch

import caps_runtime as caps


def make(sample=0, factor=1.0, batch_norm=False):
    generator = torch.Generator().manual_seed(0)
    labels = torch.arange(320) % 4
    inputs = torch.randn(4, 8, generator=generator)[labels] + torch.randn(
        320, 8, generator=generator
    )
    inputs[sample] *= float(factor)
    norm = [torch.nn.BatchNorm1d(16)] if batch_norm else []
    model = torch.nn.Sequential(
        torch.nn.Linear(8, 16), *norm, torch.nn.ReLU(), torch.nn.Linear(16, 4)
    )
    return caps.Task(
        model=model,
        train=torch.utils.data.TensorDataset(inputs[:280], labels[:280]),
        test=torch.utils.data.TensorDataset(inputs[280:], labels[280:]),
    )
