"""Vertical learning: the nodes hold different columns of the same rows (Vepakomma et al. 2018).

Node 0 has the labels and the head. Each other node encodes its own columns, sends the embedding to
node 0, and gets its gradient back.
"""

import torch
from torch import nn
from torch.nn.functional import cross_entropy

import caps_runtime as caps
from stages import CLASSES, FEATURES, WIDTH, clusters

PARTIES = 2


class Model(nn.Module):
    def __init__(self):
        super().__init__()
        self.encoders = nn.ModuleList(
            nn.Sequential(nn.Linear(FEATURES // PARTIES, WIDTH), nn.Tanh(), nn.Dropout(0.1))
            for _ in range(PARTIES)
        )
        self.head = nn.Sequential(nn.Linear(WIDTH, WIDTH), nn.Tanh(), nn.Linear(WIDTH, CLASSES))

    def forward(self, x):
        """Only evaluations run the whole model."""
        columns = x.chunk(PARTIES, dim=1)
        return self.head(sum(encoder(own) for encoder, own in zip(self.encoders, columns)))


def task():
    inputs, labels = clusters(4096, seed=1).tensors
    return caps.Task(
        Model(),
        train=lambda node: inputs.chunk(PARTIES, dim=1)[node - 1] if node > 0 else labels,
        validation=clusters(500, seed=3),
        test=clusters(1000, seed=2),
        parts=lambda node: f"encoders.{node - 1}" if node > 0 else "head",
        aligned=True,
    )


class Vertical(caps.Protocol):
    uses_mixing = False

    def scenario_defaults(self, nodes):
        return {"topology.kind": "star"}

    def start(self, node):
        if node.id == 0:
            node.collect(node.out_neighbors, then=self.run_head)
        else:
            node.compute(self.encode, cost=0.1, then=self.send)

    def encode(self, local):
        embedding = local.model.encoders[local.id - 1](local.batch)
        return {"embedding": embedding, "pass_id": local.pass_id}

    def send(self, node, event):
        node.exchange([0], {"embedding": event["embedding"]}, then=self.run_backward, kept=event)

    def run_head(self, node, event):
        total = torch.stack([message["embedding"] for message in event.received]).sum(0)
        node.compute(self.train_head, {"total": total}, cost=0.4, then=self.end_step)

    def train_head(self, local, values):
        loss = cross_entropy(local.model.head(values["total"].requires_grad_()), local.batch)
        loss.backward()
        local.optimizer.step()
        return {"loss": loss, "gradient": values["total"].grad}

    def run_backward(self, node, event):
        work = {"repeat": event.kept["pass_id"], "cost": 0.2}
        node.compute(self.train_encoder, event.received[0], **work, then=self.end_step)

    def train_encoder(self, local, values):
        embedding = local.model.encoders[local.id - 1](local.batch)
        if embedding.requires_grad:  # unless the encoder is frozen
            embedding.backward(values["gradient"])
            local.optimizer.step()

    def end_step(self, node, event):
        if node.id == 0:
            node.post(node.out_neighbors, {"gradient": event["gradient"]})
        node.finish_step()
        self.start(node)
