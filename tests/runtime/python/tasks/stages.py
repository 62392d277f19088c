"""A small classifier in two stages, with any recipe, and protocols that compute with it."""

import os
from pathlib import Path

import torch
from torch import nn

import caps_runtime as caps

BATCH = 4


class Stages(nn.Module):
    """With `extras`, it has buffers, dropout, a number that changes, and a rarely used layer."""

    def __init__(self, extras=False):
        super().__init__()
        torch.manual_seed(0)
        more = [nn.BatchNorm1d(7), nn.Dropout(0.2)] * extras
        self.front, self.back = nn.Sequential(nn.Linear(5, 7), *more, nn.Tanh()), nn.Linear(7, 3)
        self.rare, self.gain = (nn.Linear(7, 7), 1.0) if extras else (None, 1)
        self.register_buffer("public", torch.randn(6, 5), persistent=False)

    def forward(self, x):
        hidden = self.front(x.to(self.back.weight.dtype))
        if self.rare and self.training:
            self.gain *= 0.99
            hidden = self.gain * (self.rare(hidden) if x[0, 0] > 1 else hidden)
        return self.back(hidden).float()


def data(node):
    labels = (torch.arange(5 * BATCH) + node) % 3
    noise = torch.randn(len(labels), 5, generator=torch.Generator().manual_seed(node))
    return torch.utils.data.TensorDataset(noise + labels[:, None], labels)


def loss(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1])


def adamw(model):
    return torch.optim.AdamW(model.parameters(), lr=0.02)


def accumulating_step(model, batch, optimizer, step):
    optimizer.param_groups[0]["lr"] = 0.02 / (1 + step)
    (value := loss(model, batch)).backward()
    if step % 2:
        optimizer.step()
        optimizer.zero_grad()
    return value


def log_requests(path, dies_at):
    """Appends the name of each request to a file. The executor exits once, at line `dies_at`.

    How many steps one "train" request covers depends on the machine's speed. The log therefore has
    a line for each step, and none for a request that only continues the training.
    """
    import sys

    # A task has no reference to its executor, so find it on the call stack.
    frame = sys._getframe()
    while not hasattr(executor := frame.f_locals.get("self"), "dispatch"):
        frame = frame.f_back
    dispatch = executor.dispatch

    def log(name):
        with open(path, "a") as file:
            print(name, file=file)
        if len(Path(path).read_text().split()) == dies_at:
            os._exit(1)

    def logged(method, request):
        if method != "train" or request.start:
            log(method)
        reply = dispatch(method, request)
        for _ in reply.reports if method == "train" else ():
            log("train_step")
        return reply

    executor.dispatch = logged


def task(recipe="own", extras=False, dtype="float32", log="", dies_at=0):
    if log:
        log_requests(log, dies_at)
    fields = {
        "built_in": {},
        "own": {"optimizer": adamw},
        "scheduled": {
            "optimizer": adamw,
            "scheduler": lambda optimizer, steps: torch.optim.lr_scheduler.OneCycleLR(
                optimizer, 0.02, steps
            ),
        },
        "custom": {"optimizer": adamw, "step": accumulating_step},
    }[recipe]
    model = Stages(extras).to(getattr(torch, dtype))
    sampler = None if extras else torch.utils.data.SequentialSampler
    return caps.Task(model, data, data(9), loss=loss, sampler=sampler, **fields)


class Rounds(caps.Protocol):
    """Local SGD, whose steps run in one of several ways that must all give the same weights."""

    group = "ring"
    steps_per_round = 6
    way = caps.option("train", "or update, disturbed, serving, compute, leaking")

    def start(self, node):
        if self.way in ("compute", "leaking"):
            return node.compute(self.descend, cost=1, then=self.synchronize)
        if self.way in ("disturbed", "serving"):
            node.send(node.out_neighbors[0], self.look)
        node.train(update=self.update if self.way == "update" else None, then=self.synchronize)

    def update(self, node):
        node.optimizer_step(node.last_gradient)

    def descend(self, local):
        if self.way == "leaking":
            local.model.previous = local.batch
        (value := local.loss(local.batch)).backward()
        local.optimizer.step()
        return {"loss": value}

    @caps.on_message
    def look(self, node):
        node.log_metric("norm", node.weights.norm())
        if self.way == "serving":
            node.compute(self.score, batches=0, cost=20, then=self.scored)

    def score(self, local):
        return {"score": local.model.eval()(local.model.public).sum()}

    def scored(self, node, event):
        node.log_metric("score", event["score"])

    def synchronize(self, node):
        if (node.step + 1) % self.steps_per_round:
            return self.start(node)
        node.log_metric("gradient", node.last_gradient.norm())
        node.ring.average(node.weights, then=self.adopt)

    def adopt(self, node, event):
        node.weights = event["mean"]
        self.start(node)


class Warm(caps.Protocol):
    """Sets a vector of the optimizer's state before the first step."""

    moment = caps.option("exp_avg_sq", "its name")

    def start(self, node):
        if node.step == 0:
            node.set_optimizer_state(self.moment, node.optimizer_state(self.moment) + 1e-3)
        node.train(node.steps_total, then=self.start)
