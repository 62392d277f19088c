"""A mixture of experts on padded sequences, and the same in a PyTorch loop and under DDP.

Usage: experts.py FOLDER
"""

import sys
from pathlib import Path

import torch
from safetensors.torch import save_file
from torch import distributed, multiprocessing, nn
from torch.utils.data import TensorDataset

import caps_runtime as caps

STEPS = 9
SAMPLES = 4
MAX_NORM = 0.2
PADDING = -100
# Whether to use parameter groups, a schedule and weighting by tokens; and the limit of the norm.
CASES = {"plain": (False, 0), "weighted": (True, 0), "clipped": (True, MAX_NORM)}


class Experts(nn.Module):
    """Each sample names its expert, but every third step uses only expert 0.

    No sample uses expert 3, so it never has a gradient.
    """

    def __init__(self, batches_per_step=1):
        super().__init__()
        torch.manual_seed(0)
        self.body = nn.Linear(4, 5)
        self.experts = nn.ModuleList(nn.Linear(5, 3) for _ in range(4))
        self.register_buffer("batches", torch.tensor(0))
        self.batches_per_step = batches_per_step
        self.double()

    def forward(self, x, routes):
        if self.training:
            if int(self.batches) // self.batches_per_step % 3 == 1:
                routes = torch.zeros_like(routes)
            self.batches += 1
        return torch.stack(
            [self.experts[route](hidden) for route, hidden in zip(routes, self.body(x).tanh())]
        )


def batch(node):
    """Node i has 1 + 2i tokens per sample and uses expert i. One sample of node 0 uses expert 2."""
    generator = torch.Generator().manual_seed(node)
    inputs = torch.randn(SAMPLES, 6, 4, generator=generator).double()
    labels = torch.randint(3, (SAMPLES, 6), generator=generator)
    labels[:, 1 + 2 * node :] = PADDING
    routes = torch.full((SAMPLES,), node)
    if node == 0:
        routes[0] = 2
    return inputs, routes, labels


def loss(model, batch):
    inputs, routes, labels = batch
    return nn.functional.cross_entropy(model(inputs, routes).transpose(1, 2), labels)


def count(batch):
    return (batch[2] != PADDING).sum() / 3  # counts need not be integers


def make_task(batches_per_step=1, has_optimizer=False):
    return caps.Task(
        Experts(batches_per_step),
        lambda node: TensorDataset(*batch(node)),
        loss=loss,
        count=count,
        optimizer=(lambda model: make_optimizer(model, False)[0]) if has_optimizer else None,
    )


def make_pause():
    """`paused` has a gradient in the first step, none in the next ten, and then one of zero."""
    model = nn.ParameterDict({name: torch.zeros(8).double() for name in ("paused", "other")})
    model.register_buffer("steps", torch.tensor(0))

    def loss(model, _):
        step, result = int(model.steps), 0 * model["other"].sum()
        model.steps += model.training
        if step == 0 or step > 10:
            result = result + (step == 0) * model["paused"] @ torch.arange(1.0, 9).double()
        return result

    return caps.Task(model, list(range(2)), loss=loss)


def make_optimizer(model, has_groups):
    if not has_groups:
        optimizer = torch.optim.AdamW(model.parameters(), lr=0.05, weight_decay=0.5)
        return optimizer, torch.optim.lr_scheduler.ExponentialLR(optimizer, 1)
    groups = [
        {"params": [layer.bias for layer in (model.body, *model.experts)], "weight_decay": 0},
        {"params": [model.body.weight], "lr": 0.01, "betas": (0.5, 0.999), "amsgrad": True},
        {"params": [expert.weight for expert in model.experts]},
    ]
    optimizer = torch.optim.AdamW(groups, lr=0.05, weight_decay=0.5)
    return optimizer, torch.optim.lr_scheduler.ExponentialLR(optimizer, 0.9)


def train(model, case, compute_loss):
    has_groups, max_norm = CASES[case]
    optimizer, scheduler = make_optimizer(model, has_groups)
    norms = []
    for _ in range(STEPS):
        optimizer.zero_grad(set_to_none=True)
        compute_loss().backward()
        if max_norm:
            norms.append(nn.utils.clip_grad_norm_(model.parameters(), max_norm))
        optimizer.step()
        scheduler.step()
    assert not max_norm or max(norms) > max_norm
    return {name: parameter.detach() for name, parameter in model.named_parameters()}


def train_in_a_loop(case):
    model = Experts()
    return train(model, case, lambda: loss(model, batch(0)))


def train_with_ddp(rank, case):
    model = Experts()
    wrapped = nn.parallel.DistributedDataParallel(model, find_unused_parameters=True)
    total = count(batch(rank)).double()
    distributed.all_reduce(total)
    weight = 2 * count(batch(rank)).double() / total if CASES[case][0] else 1
    return train(model, case, lambda: weight * loss(wrapped, batch(rank)))


def run_rank(rank, folder):
    distributed.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=2)
    for case in CASES:
        save_file(train_with_ddp(rank, case), folder / f"{case}-{rank}.safetensors")


class RingSgd(caps.Protocol):
    group = "ring"

    def start(self, node):
        node.gradient(then=self.reduce)

    def reduce(self, node):
        node.ring.average(node.last_gradient, then=self.descend)

    def descend(self, node, event):
        node.optimizer_step(event["mean"])
        self.start(node)


if __name__ == "__main__":
    multiprocessing.start_processes(
        run_rank, (Path(sys.argv[1]).resolve(),), 2, start_method="fork"
    )
