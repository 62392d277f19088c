"""Compare the training speed of Python tasks with a plain PyTorch loop.

Needs torchvision and two idle cores. Each measurement is paired with its baseline, and
excludes startup and warm-up. Exits with code 1 if a target is missed.
"""

import argparse
import functools
import os
import sys
import tempfile
import time
from pathlib import Path

import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

import caps_runtime as caps

CORES = sorted(os.sched_getaffinity(0))
WARMUP_STEPS = 3
SGD = torch.optim.SGD, {"lr": 0.01, "momentum": 0.9}
ADAMW = torch.optim.AdamW, {"lr": 1e-3, "weight_decay": 0.1}


class GPT(nn.Module):
    """The size of nanoGPT's CPU setting. Returns logits [batch, vocabulary, context]."""

    def __init__(self, vocabulary=65, context=64, width=128):
        super().__init__()
        self.tokens = nn.Embedding(vocabulary, width)
        self.positions = nn.Parameter(torch.zeros(context, width))
        block = nn.TransformerEncoderLayer(
            width, 4, 4 * width, dropout=0.0, activation="gelu", batch_first=True, norm_first=True
        )
        self.blocks = nn.TransformerEncoder(
            block, 4, nn.LayerNorm(width), enable_nested_tensor=False
        )
        self.head = nn.Linear(width, vocabulary)
        self.mask = nn.Transformer.generate_square_subsequent_mask(context)

    def forward(self, x):
        return self.head(self.blocks(self.tokens(x) + self.positions, self.mask)).transpose(1, 2)


def gpt(samples):
    tokens = torch.randint(65, (samples, 65))
    return GPT(), TensorDataset(tokens[:, :-1], tokens[:, 1:])


def images(samples, *shape):
    return TensorDataset(torch.rand(samples, *shape), torch.randint(10, (samples,)))


def resnet18(samples):
    from torchvision import models

    return models.resnet18(num_classes=10), images(samples, 3, 32, 32)


def lenet5(samples):
    model = nn.Sequential(
        *(nn.Conv2d(1, 6, 5, padding=2), nn.ReLU(), nn.MaxPool2d(2)),
        *(nn.Conv2d(6, 16, 5), nn.ReLU(), nn.MaxPool2d(2), nn.Flatten()),
        *(nn.Linear(400, 120), nn.ReLU(), nn.Linear(120, 84), nn.ReLU(), nn.Linear(84, 10)),
    )
    return model, images(samples, 1, 28, 28)


# Batch size, optimizer and target ratio.
WORKLOADS = {gpt: (12, ADAMW, 0.9), resnet18: (32, SGD, 0.9), lenet5: (32, SGD, 0.8)}


def loss(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1])


def plain_speed(workload, seconds):
    """Return the steps per second of a plain loop on one core."""
    os.sched_setaffinity(0, CORES[:1])
    batch_size, (optimizer_class, settings), _ = WORKLOADS[workload]
    model, data = workload(100 * batch_size)
    optimizer = optimizer_class(model.parameters(), **settings)
    starts = []
    while True:
        for batch in DataLoader(data, batch_size, shuffle=True):
            starts.append(time.monotonic())
            if len(starts) > WARMUP_STEPS and starts[-1] - starts[WARMUP_STEPS] > seconds:
                return speed(starts)
            optimizer.zero_grad(set_to_none=True)
            loss(model, batch).backward()
            optimizer.step()


def speed(starts, nodes=1):
    """Return steps per second, over the whole rounds after the warm-up."""
    rounds = sorted(starts)[::nodes][WARMUP_STEPS:]
    return nodes * (len(rounds) - 1) / (rounds[-1] - rounds[0])


def logging_task(workload, samples, logs):
    """Return a task that logs the start of each backward pass to one file per process."""
    log = Path(logs, str(os.getpid())).open("w", buffering=1)  # noqa: SIM115

    def logged_loss(model, batch):
        result = loss(model, batch)
        result.register_hook(lambda _: print(time.monotonic(), file=log))
        return result

    return caps.Task(*workload(samples), loss=logged_loss)


def runtime_speed(workload, total_steps, nodes=1, executors=1):
    """Return the steps per second with one core per executor, and the number of Python
    processes."""
    os.sched_setaffinity(0, CORES[:executors])
    batch_size, (optimizer_class, settings), _ = WORKLOADS[workload]
    samples = nodes * batch_size * (WARMUP_STEPS + 2 + int(total_steps / nodes))
    scenario = {
        "nodes": {"count": nodes},
        "training": {"batch_size": batch_size},
        "optimizer": {"name": optimizer_class.__name__.lower(), **settings},
    }
    with tempfile.TemporaryDirectory() as logs, tempfile.TemporaryDirectory() as out:
        make_task = functools.partial(logging_task, workload, samples, logs)
        caps.run(scenario, make_task, out=out, threads=executors, quiet=True)
        files = list(Path(logs).iterdir())
        starts = [float(line) for file in files for line in file.read_text().split()]
    return speed(starts, nodes), len(files)


def report(name, measured, baseline, target):
    ratio = measured / baseline
    print(f"{name:28} {measured:7.2f} / {baseline:7.2f} steps/s = {ratio:.2f} (target {target})")
    return ratio >= target


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=5, help="time per measurement [5]")
    seconds = parser.parse_args().seconds
    torch.set_num_threads(1)
    print(f"PyTorch {torch.__version__}")

    met, steps = [], {}
    for workload, (_, _, target) in WORKLOADS.items():
        before = plain_speed(workload, seconds / 2)
        steps[workload] = before * seconds
        measured, _ = runtime_speed(workload, steps[workload])
        baseline = (before + plain_speed(workload, seconds / 2)) / 2
        met.append(report(f"{workload.__name__} / plain loop", measured, baseline, target))

    one, _ = runtime_speed(gpt, steps[gpt], nodes=4)
    two, few = runtime_speed(gpt, 2 * steps[gpt], nodes=4, executors=2)
    met.append(report("gpt, two executors / one", two, one, 1.6))
    _, many = runtime_speed(lenet5, 0, nodes=32, executors=2)
    print(f"Python processes: {few} for 4 nodes, {many} for 32 nodes (target: equal)")
    return 0 if all(met) and few == many else 1


if __name__ == "__main__":
    sys.exit(main())
