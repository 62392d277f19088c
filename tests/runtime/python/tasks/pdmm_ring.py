"""PDMM-ISVR (Niwa et al., ICML 2021) with AdamW in plain PyTorch, set up as in the GPT study."""

import copy

import torch
from torch.nn.utils import clip_grad_norm_, parameters_to_vector, vector_to_parameters

NODES = 8
ROUND = 8
PIW = 0.5


def exchange_step(i):
    """The step of a round after which nodes i and i + 1 exchange their duals."""
    return 7 if i % 2 else 3


class Node:
    def __init__(self, rank, model, lr, warmup):
        self.rank = rank
        self.model = copy.deepcopy(model)
        self.parameters = list(self.model.parameters())
        groups = [
            {
                "params": [parameter for parameter in self.parameters if parameter.dim() > 1],
                "weight_decay": 0.1,
            },
            {
                "params": [parameter for parameter in self.parameters if parameter.dim() == 1],
                "weight_decay": 0,
            },
        ]
        self.optimizer = torch.optim.AdamW(groups, lr, betas=(0.5, 0.99))
        self.schedule = torch.optim.lr_scheduler.LinearLR(self.optimizer, 1 / warmup, 1, warmup)
        zeros = torch.zeros_like(self.weights())
        self.duals = {(rank + 1) % NODES: zeros, (rank - 1) % NODES: zeros}

    def weights(self):
        return parameters_to_vector(self.parameters).detach()

    def sign(self, neighbor):
        return 1 if neighbor < self.rank else -1

    def step(self, loss):
        """Takes an AdamW step, and then the proximal step toward the duals."""
        self.optimizer.zero_grad()
        loss.backward()
        clip_grad_norm_(self.parameters, 1.0)
        self.optimizer.step()
        self.schedule.step()
        degree = len(self.duals)
        penalty = PIW / (ROUND * degree + ROUND - PIW * degree)  # lr times eta
        pull = sum(self.sign(neighbor) * dual for neighbor, dual in self.duals.items())
        weights = (self.weights() + penalty * pull) / (1 + penalty * degree)
        vector_to_parameters(weights, self.parameters)

    def message(self, neighbor):
        return self.duals[neighbor] - 2 * self.sign(neighbor) * self.weights()


def train(model, loss, steps, lr, warmup):
    """Yields the models of all nodes after each step. Calls `loss(model, rank)`."""
    nodes = [Node(rank, model, lr, warmup) for rank in range(NODES)]
    for step in range(steps):
        for node in nodes:
            node.step(loss(node.model, node.rank))
        for left, right in zip(nodes, nodes[1:] + nodes[:1], strict=True):
            if step % ROUND == exchange_step(left.rank):
                left.duals[right.rank], right.duals[left.rank] = (
                    right.message(left.rank),
                    left.message(right.rank),
                )
        yield [node.model for node in nodes]
