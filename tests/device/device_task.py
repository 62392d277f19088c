"""The task and the protocol of test_python_executor.py."""

import contextlib
import dataclasses
import json
import os
import sys
from pathlib import Path

import torch
from torch import nn

import caps_runtime as caps

FEATURES, WIDTH, CLASSES = 16, 64, 3


@dataclasses.dataclass(frozen=True, slots=True)
class Batch:
    inputs: torch.Tensor
    labels: torch.Tensor


class Net(nn.Module):
    """Has buffers, a frozen parameter, a number that changes, and a layer without gradients."""

    def __init__(self, dropout):
        super().__init__()
        self.front, self.norm = nn.Linear(FEATURES, WIDTH, bias=False), nn.BatchNorm1d(WIDTH)
        self.dropout, self.back = nn.Dropout(dropout), nn.Linear(WIDTH, CLASSES)
        self.unused, self.gain = nn.Linear(2, 2), 1.0
        self.back.bias.requires_grad_(False)

    def forward(self, inputs):
        self.gain *= 0.99 if self.training else 1
        hidden = self.norm(self.front(inputs.to(self.front.weight.dtype))).tanh()
        return self.back(self.gain * self.dropout(hidden)).float()


class LogitShares(nn.Module):
    """Has the interface of a torchmetrics object."""

    def reset(self):
        self.register_buffer("totals", torch.zeros(CLASSES))

    def update(self, predictions, targets):
        self.totals += predictions.abs().sum(0)

    def compute(self):
        return self.totals / self.totals.sum()


def points(count):
    labels = torch.arange(count) % CLASSES
    return torch.utils.data.TensorDataset(torch.randn(count, FEATURES) + labels[:, None], labels)


def adamw(model):
    return torch.optim.AdamW(model.parameters(), lr=0.01, eps=1e-4)


def log_requests(path, model):
    """Appends a line for each request, with its method and the device.

    A file "die-METHOD-N" makes an executor exit at the first request of that method that would
    write line N or a later one.
    """
    # A task has no reference to its executor, so find it on the call stack.
    frame = sys._getframe()
    while not hasattr(executor := frame.f_locals.get("self"), "dispatch"):
        frame = frame.f_back
    dispatch = executor.dispatch

    def logged(method, *arguments):
        for trigger in Path().glob(f"die-{method}-*"):
            if len(Path(path).read_text().splitlines()) >= int(trigger.name.split("-")[-1]):
                with contextlib.suppress(FileNotFoundError):  # another executor was first
                    trigger.unlink()
                    os._exit(1)
        with open(path, "a") as file:
            device = next(model.parameters()).device.index
            print(json.dumps({"method": method, "device": device}), file=file)
        return dispatch(method, *arguments)

    executor.dispatch = logged


def task(device, recipe="own", dtype="float32", dropout=0.0, prefetch=0, log=""):
    class_weights = torch.tensor([1.0, 2.0, 1.5]).to(device)  # outside the model

    def loss(model, batch):
        assert batch.inputs.device.type == torch.device(device).type
        logits = model(batch.inputs)
        value = nn.functional.cross_entropy(logits, batch.labels, class_weights)
        return value, {"logit": logits.mean()}

    def accumulating_step(model, batch, optimizer, step):
        (result := loss(model, batch))[0].backward()
        if step % 2:
            optimizer.step()
            optimizer.zero_grad(set_to_none=False)
        return result

    recipes = {
        "built_in": {},
        "own": {"optimizer": adamw},
        "outer": {
            "optimizer": adamw,
            "scheduler": torch.optim.lr_scheduler.CosineAnnealingLR,
            "outer_optimizer": lambda model: torch.optim.SGD(model.parameters(), 0.7, 0.9),
        },
        "custom": {"optimizer": adamw, "step": accumulating_step},
    }
    model = Net(dropout).to(getattr(torch, dtype))
    if log:
        log_requests(log, model)
    return caps.Task(
        model,
        points(256),
        points(12),
        loss=loss,
        collate=lambda samples: Batch(*torch.utils.data.default_collate(samples)),
        predict=lambda model, batch: (model(batch.inputs), list(batch.labels)),
        metrics={
            "share": LogitShares(),
            "first": lambda labels, logits: abs(logits[0, labels[0].numpy()]) + 1,
        },
        device=device,
        prefetch=prefetch,
        **recipes[recipe],
    )


class Functions(caps.Protocol):
    """Alternates a function with local steps, and changes the optimizer's state in between."""

    def start(self, node):
        node.set_optimizer_state("exp_avg_sq", node.optimizer_state("exp_avg_sq") + 1e-3)
        node.compute(self.descend, {"target": torch.ones(CLASSES)}, cost=1, then=self.train_locally)

    def descend(self, local, values):
        error = local.model(local.batch.inputs) - values["target"]
        (loss := local.loss(local.batch) + error.square().mean()).backward()
        local.optimizer.step()
        return {"loss": loss, "error": error}

    def train_locally(self, node, event):
        node.weights = node.weights + 0.01 * event["error"].mean()
        node.train(3, then=self.start)
