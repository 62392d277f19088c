"""Variants of scenarios/examples/parts, whose files test_parts.py copies into this folder."""

import dataclasses
import pickle

import actors
import pipeline
import swarm
import torch
import vertical
from torch import nn

import caps_runtime as caps
import stages


def log(local):
    """Saves the seed and the batches of a function, so that a plain loop can use the same."""
    with open(f"passes{local.id}", "ab") as file:
        pickle.dump((torch.initial_seed(), [*local.batches]), file)


class GPipe(pipeline.GPipe):
    def forward(self, local, values):
        log(local)
        return super().forward(local, values)


class PipeDream(GPipe, pipeline.PipeDream):
    micro_batches = 1


class Swarm(swarm.Swarm):
    def read(self, local, values):
        log(local)
        return super().read(local, values)


class Vertical(vertical.Vertical):
    def encode(self, local):
        log(local)
        return super().encode(local)


class ActorLearner(actors.ActorLearner):
    def generate(self, local):
        log(local)
        return super().generate(local)


class Stream(torch.utils.data.IterableDataset):
    def __iter__(self):
        return iter(stages.clusters(4096, seed=1))


def changed(**fields):
    """The pipeline's task, with fields that are given as Python expressions."""
    return dataclasses.replace(
        stages.task(), **{name: eval(source) for name, source in fields.items()}
    )


def swarm_task():
    """Without dropout, so that the route of a micro-batch does not change its gradient."""
    return swarm.task(dropout=0)


class Halves(nn.Module):
    """Two layers. Each has a counter, which no part names."""

    def __init__(self):
        super().__init__()
        self.layers = nn.ModuleList([nn.Linear(1, 1), nn.Linear(1, 1)])
        self.register_buffer("calls", torch.zeros(2))


def halves():
    return caps.Task(Halves(), parts=lambda node: f"layers.{node % 2}", state=["calls"])


class Fill(caps.Protocol):
    """Node i sets the parameters of layer i % 2 to 1 + 2 i, and counts that in its element."""

    def start(self, node):
        node.compute(self.fill, batches=0, cost=1, then=self.repeat)

    def fill(self, local):
        for parameter in local.model.layers[local.id % 2].parameters():
            parameter.data.fill_(1 + 2 * local.id)
        local.model.calls[local.id % 2] += 1 + local.id

    def repeat(self, node):
        node.finish_step()
        self.start(node)


def rows(per_node=False, sampled=False):
    data = torch.arange(12.0)[:, None]
    return caps.Task(
        nn.Linear(1, 1),
        (lambda node: data + 100 * node) if per_node else data,
        loss=lambda model, batch: model(batch).mean(),
        sampler=torch.utils.data.RandomSampler if sampled else None,
        aligned=True,
    )


class Flipped(torch.utils.data.Dataset):
    """Ones with a random sign. It draws `extra` more numbers for each, as for noise."""

    def __init__(self, extra, has_generator):
        self.extra = extra
        self.generator = torch.Generator() if has_generator else None

    def __len__(self):
        return 32

    def __getitem__(self, index):
        sign = (torch.rand(1, generator=self.generator) - 0.5).sign()
        torch.rand(self.extra, generator=self.generator)
        return sign


def flipped(per_node=False, has_generator=False, prefetch=0):
    return caps.Task(
        nn.Linear(1, 1),
        (lambda node: Flipped(node, has_generator)) if per_node else Flipped(0, has_generator),
        [torch.ones(1)],
        loss=lambda model, batch: model(batch).mean(),
        prefetch=prefetch,
        aligned=True,
    )


class Balanced(nn.Module):
    """Its forward pass counts its load, from which `balance` moves a bias."""

    def __init__(self):
        super().__init__()
        self.weight = nn.Parameter(torch.ones(1))
        self.register_buffer("load", torch.zeros(1))
        self.register_buffer("bias", torch.ones(1))

    def forward(self, x):
        self.load += self.weight.detach()
        return x * self.weight * (self.bias + self.load)

    def balance(self):
        self.bias += self.load / 8
        self.load.zero_()


def balanced():
    return caps.Task(Balanced(), [torch.ones(1)], loss=lambda model, batch: model(batch).mean())


class Balance(caps.Protocol):
    """Repeats a pass over two batches, and balances the model before its optimizer step."""

    def start(self, node):
        node.compute(self.forward, batches=2, cost=1, then=self.again)

    def forward(self, local):
        for batch in local.batches:
            local.loss(batch)
        return {"pass_id": local.pass_id}

    def again(self, node, event):
        node.compute(self.backward, repeat=event["pass_id"], cost=1, then=self.repeat)

    def backward(self, local):
        for batch in local.batches:
            local.loss(batch).backward()
        local.model.balance()
        local.optimizer.step()

    def repeat(self, node):
        node.finish_step()
        self.start(node)


class Read(caps.Protocol):
    readers = caps.option(9, "the nodes that draw batches")

    def start(self, node):
        node.compute(self.read, batches=int(node.id < self.readers), cost=1, then=self.repeat)

    def read(self, local):
        log(local)

    def repeat(self, node):
        node.finish_step()
        self.start(node)


def masks():
    model = nn.Sequential(nn.Linear(1, 64), nn.Dropout(0.5))
    return caps.Task(model, [torch.ones(1)] * 8, loss=lambda model, batch: model(batch).mean())


class Masks(caps.Protocol):
    """Runs `passes` forward passes, and then one with same_batch. Logs whether the masks agree."""

    passes = caps.option("0", "the batches of each pass")

    def start(self, node):
        for batches in self.passes[:-1]:
            node.compute(self.forward, batches=int(batches), cost=1, then=self.ignore)
        node.compute(self.forward, batches=int(self.passes[-1]), cost=1, then=self.again)

    def forward(self, local):
        return {"mask": local.model(torch.ones(1)) != 0}

    def ignore(self, node):
        pass

    def again(self, node, event):
        node.compute(self.forward, same_batch=True, cost=1, then=self.compare, kept=event)

    def compare(self, node, event):
        assert 0 < event["mask"].sum() < 64
        assert event["mask"].equal(event.kept["mask"])
        node.finish_step()
        self.start(node)


class ForeignPass(caps.Protocol):
    def start(self, node):
        node.compute(self.forward, batches=0, cost=1, then=self.swap)

    def forward(self, local):
        return {"pass_id": local.pass_id}

    def swap(self, node, event):
        node.exchange([1 - node.id], event, then=self.again)

    def again(self, node, event):
        node.compute(self.forward, repeat=event.received[0]["pass_id"], cost=1, then=self.swap)


def body_and_head():
    model = nn.Sequential()
    model.body = nn.Linear(stages.FEATURES, 8)
    model.head = nn.Sequential(nn.BatchNorm1d(8), nn.Linear(8, stages.CLASSES))
    return caps.Task(model, lambda node: stages.clusters(16, node), stages.clusters(64, 9))


class ServerHead(caps.Protocol):
    """The server trains the head on the features of the clients' personal bodies."""

    group = "clients"

    def start_server(self, node):
        node.clients.gather(node.clients.sample(), self.fit, send_model=False, then=self.collect)

    @caps.on_message
    def fit(self, node):
        node.compute(self.embed, cost=1, then=self.upload)

    def embed(self, local):
        # A step on the body alone, which shrinks its features.
        features = local.model.body(local.batch[0])
        features.square().mean().backward()
        local.optimizer.step()
        return {"features": features, "labels": local.batch[1]}

    def upload(self, node, event):
        node.upload(event)

    def collect(self, node, event):
        values = {
            name: torch.cat([upload[name] for upload in event.received])
            for name in ("features", "labels")
        }
        node.compute(self.train_head, values, batches=0, cost=1, then=self.repeat)

    def train_head(self, local, values):
        loss = nn.functional.cross_entropy(local.model.head(values["features"]), values["labels"])
        loss.backward()
        local.optimizer.step()
        return {"loss": loss}

    def repeat(self, node):
        node.finish_step()
        self.start_server(node)
