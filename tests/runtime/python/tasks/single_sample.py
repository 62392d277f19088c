"""Models that fail on a batch of one sample."""

import torch
from torch import nn
from torch.utils import data

import caps_runtime as caps


class Stream(data.IterableDataset):
    def __init__(self, samples):
        self.samples = samples

    def __iter__(self):
        return iter(self.samples)


def make_task(kind):
    """Nine samples leave one over in batches of four."""
    samples = [(torch.randn(2), index % 2) for index in range(9)]
    has_buffers = kind not in ("no_buffers", "evaluation")
    model = nn.Sequential(nn.BatchNorm1d(2, track_running_stats=has_buffers), nn.Linear(2, 2))
    fields = {
        "sampler": {"sampler": data.RandomSampler},
        "batch_sampler": {"batch_sampler": lambda _: data.BatchSampler(range(9), 4, False)},
        "stream": {"train": Stream(samples)},
        "no_buffers": {},
        "evaluation": {"train": samples[:8], "test": samples},
    }
    return caps.Task(model, **{"train": samples, **fields[kind]})
