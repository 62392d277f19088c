"""The tasks of test_graphs.py. Each counts its passes in Python, which a graph skips."""

import atexit
import itertools
import random
from pathlib import Path

import gpu_tasks
import torch
from torch import nn
from torch.nn import functional

import caps_runtime as caps

# In a global of this file, the runtime would refuse the counter as state that all nodes share.
torch.passes = itertools.count()
atexit.register(lambda: Path("passes").write_text(str(next(torch.passes))))


class Quirky(nn.Module):
    """Most quirks make the step impure, and only once `age` has passed the captures."""

    def __init__(self, quirk):
        super().__init__()
        self.body, self.unused, self.quirk = gpu_tasks.convolutions(), nn.Linear(1, 1), quirk
        self.register_buffer("age", torch.zeros(()))
        self.gain, self.steps = 1.0, 0

    def forward(self, inputs):
        self.age += self.training
        match self.quirk if self.training else None:
            case "python_generator":
                inputs = inputs * random.random()
            case "cpu_generator":
                inputs = inputs * torch.rand(())
            case "gpu_generator":
                inputs = inputs + torch.randn_like(inputs)
            case "branch" if self.age > 20:
                inputs = -inputs
            case "attribute":
                self.gain *= 0.99
            case "late_freeze":
                self.steps += 1
                self.body[0].requires_grad_(self.steps < 20)
            case "late_clamp":
                limit = 100 / (1 + self.age**2)
                self.body[0].weight.data.clamp_(-limit, limit)
            case "print":
                print(end="")
        return self.body(inputs) * self.gain


class Recurrent(nn.Module):
    def __init__(self):
        super().__init__()
        self.body, self.head = nn.LSTM(8, 31, 2, batch_first=True), nn.Linear(31, gpu_tasks.CLASSES)

    def forward(self, inputs):
        return self.head(self.body(inputs.flatten(1, 2))[0][:, -1])


MODELS = {
    "lstm": Recurrent,
    "channels_last": lambda: Quirky(None).to(memory_format=torch.channels_last),
    "bfloat16": lambda: Quirky(None).bfloat16(),
    "attention": lambda: nn.Sequential(
        nn.Flatten(1, 2), nn.Linear(8, 128), gpu_tasks.Attention(warps=False)
    ),
}
OPTIMIZERS = {
    "adamw": gpu_tasks.adamw(),
    "fused": gpu_tasks.adamw(fused=True),
    "nesterov": lambda model: torch.optim.SGD(model.parameters(), 0.01, 0.9, nesterov=True),
    "sgd": lambda model: torch.optim.SGD(model.parameters(), 0.01),
    "built_in": None,
}


def task(kind="pure", optimizer="adamw"):
    def loss(model, batch):
        next(torch.passes)
        logits = model(batch[0].to(next(model.parameters()).dtype)).float()
        metrics = {"top": logits.max(), "constant": 2.5, "low": logits.min()}
        return functional.cross_entropy(logits, batch[1]), metrics

    return caps.Task(
        MODELS[kind]() if kind in MODELS else Quirky(kind),
        gpu_tasks.samples(150, 3, 8, 8),
        gpu_tasks.samples(8, 3, 8, 8),
        loss=loss,
        device="cuda",
        optimizer=OPTIMIZERS[optimizer],
    )
