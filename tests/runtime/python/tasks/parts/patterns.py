"""Models of three stages, each with a pattern that a pipeline can get wrong.

The training set is one sample with eight rows, so that a plain loop needs nothing from the run.
"""

import torch
from torch import nn
from torch.utils.checkpoint import checkpoint

import caps_runtime as caps
import late
import quirks

WIDTH = 4
PATTERNS = {}


def pattern(make):
    PATTERNS[make.__name__] = make
    return make


class Call(nn.Module):
    """Computes `function(self, x)` with the given submodules and buffers."""

    def __init__(self, function, **members):
        super().__init__()
        self.function = function
        for name, member in members.items():
            (self.register_buffer if torch.is_tensor(member) else self.__setattr__)(name, member)

    def forward(self, x):
        return self.function(self, x)


def linear():
    return nn.Linear(WIDTH, WIDTH)


def embedding():
    return nn.Embedding(WIDTH, WIDTH)


def around(middle):
    return [embedding(), middle, linear()]


class Whole(nn.Module):
    """The model of quirks.py as one stage."""

    def __init__(self):
        super().__init__()
        self.quirks = quirks.Quirks(sparse=True)

    def forward(self, x):
        tokens = torch.arange(3 * len(x)).view(-1, 3) % 7
        return self.quirks(tokens, x.repeat(1, 2).view(-1, 2, 2, 2))[:, :WIDTH]


@pattern
def all_quirks():
    return around(Whole())


@pattern
def late_changes():
    """Two stages change their flags and numbers, each at other steps."""

    def stage(first):
        net = late.Net([(name, first + i) for i, name in enumerate(late.KEPT)], has_cache=True)
        return Call(lambda own, x: x + own.net(x[:, :2].tanh() / 2), net=net)

    return [nn.Sequential(embedding(), stage(2)), stage(4), linear()]


@pattern
def neighboring_numbers():
    """The last number of one stage is stored beside the first of the next."""

    def grow(own, x):
        own.gain *= 1.1 if own.training else 1
        return own.gain * own.inner(x)

    return [Call(grow, inner=inner, gain=0.9) for inner in (embedding(), linear(), linear())]


@pattern
def router():
    """Balances its load with a bias, which each training pass moves."""

    def route(own, x):
        weights = (own.gate(x) + own.bias).softmax(1)
        if own.training:
            own.bias -= 0.3 * (weights.detach().mean(0) - 1 / WIDTH).sign()
        return x * weights

    return around(Call(route, gate=linear(), bias=torch.zeros(WIDTH)))


@pattern
def backward_statistics():
    """Adds up the gradients that pass through it, which only a backward pass sees."""

    def watch(own, x):
        def note(gradient):
            own.total.add_(gradient.abs().sum(0))

        y = own.inner(x)
        if y.requires_grad:
            y.register_hook(note)
        return y

    return around(Call(watch, inner=linear(), total=torch.zeros(WIDTH)))


@pattern
def checkpointed():
    def run(own, x):
        return checkpoint(own.inner, x, use_reentrant=False)

    return around(Call(run, inner=nn.Sequential(linear(), nn.Tanh(), linear())))


@pattern
def frozen_stages():
    first, middle = embedding().requires_grad_(False), linear().requires_grad_(False)
    return [first, nn.Sequential(nn.ReLU(inplace=True), middle), linear()]


@pattern
def detached():
    return around(Call(lambda own, x: own.used(x.detach()), used=linear(), unused=linear()))


@pattern
def float32_island():
    """Turns autocast off for one layer, which must hold for its backward pass too."""

    def run(own, x):
        with torch.autocast("cpu", enabled=False):
            return own.inner(x.float())

    return around(Call(run, inner=linear()))


@pattern
def tied():
    stages = around(linear())
    stages[2].weight = stages[0].weight
    return stages


@pattern
def tied_everywhere():
    """All stages share a weight, and the last two also a module."""
    first, shared = embedding(), linear()
    stages = [first, *(nn.Sequential(linear(), nn.Tanh(), shared) for _ in range(2))]
    stages[1][0].weight = stages[2][0].weight = first.weight
    return stages


def loss(model, batch):
    return nn.functional.cross_entropy(model(batch[0]).float(), batch[1], label_smoothing=0.1)


def task(name, swarm=False):
    torch.manual_seed(0)
    model = nn.Sequential(*PATTERNS[name]())
    data = [(torch.arange(8) % WIDTH, torch.randint(WIDTH, (8,)))]

    def parts(node):
        return f"{node}" if not swarm else f"{(node - 1) // 2}" if node else None

    return caps.Task(
        model,
        train=lambda node: None if node else data,
        test=data,
        loss=loss,
        collate=lambda samples: samples[0],
        parts=parts,
    )
