"""One model that does everything unusual with its parameters, buffers and modes."""

import copy

import torch
from torch import nn

import caps_runtime as caps


class AlwaysEval(nn.BatchNorm1d):
    def train(self, mode=True):
        return super().train(False)


class Warmup(nn.Module):
    """Counts steps in a plain attribute, which it saves as extra state, and then freezes."""

    def __init__(self):
        super().__init__()
        self.calls = 0
        self.norm = nn.BatchNorm1d(4)

    def forward(self, x):
        self.calls += self.training
        if self.training and self.calls == 7:
            self.norm.eval().requires_grad_(False)
        return self.norm(x) * min(1, self.calls / 5)

    def get_extra_state(self):
        return torch.tensor(self.calls)

    def set_extra_state(self, state):
        self.calls = int(state)


class Buffers(nn.Module):
    def __init__(self):
        super().__init__()
        self.register_buffer("step", torch.tensor(0))
        self.register_buffer("odd", torch.tensor(False))
        self.register_buffer("mean", torch.zeros(4), persistent=False)
        self.register_buffer("late", torch.zeros(1, 4))
        self.register_buffer("mask", torch.tensor([0, 0, 0, -torch.inf]))
        self.register_buffer("large", torch.tensor(2**60 + 1))

    def forward(self, x):
        if self.training:
            self.step += 1
            self.odd = ~self.odd
            self.mean = 0.9 * self.mean + 0.1 * x.detach().mean(0)
            if self.step == 6:
                self.late += 0.5
        return x - self.mean + self.late + (x + self.mask).softmax(1)


class FrozenBatchNorm(nn.Module):
    def __init__(self):
        super().__init__()
        self.register_buffer("mean", torch.zeros(4))
        self.register_buffer("variance", torch.ones(4))

    def forward(self, x):
        return nn.functional.batch_norm(x, self.mean, self.variance, training=False)


class Quirks(nn.Module):
    def __init__(self, sparse):
        super().__init__()
        self.embedding = nn.Embedding(7, 4)
        self.head = nn.Linear(4, 7)
        self.head.weight = self.embedding.weight
        self.bounded = nn.Embedding(7, 4, max_norm=1, sparse=sparse)
        self.lstm = nn.LSTM(4, 4, batch_first=True)
        self.conv = nn.Conv2d(2, 4, 2).to(memory_format=torch.channels_last)
        self.unused, self.sometimes, self.student = (nn.Linear(4, 4) for _ in range(3))
        self.teacher = copy.deepcopy(self.student).requires_grad_(False)
        self.state = Buffers()
        self.layers = nn.Sequential(
            nn.Linear(4, 4).requires_grad_(False),
            nn.BatchNorm1d(4, momentum=None),
            nn.BatchNorm1d(4).eval(),
            AlwaysEval(4).eval(),
            FrozenBatchNorm(),
            nn.utils.weight_norm(nn.Linear(4, 4)),
            nn.utils.spectral_norm(nn.Linear(4, 4)),
            nn.utils.parametrizations.spectral_norm(nn.Linear(4, 4)),
            nn.LazyLinear(4),
            nn.Tanh(),
            Warmup(),
        )
        self.scale = nn.Parameter(torch.tensor(1.5))
        self.empty = nn.Parameter(torch.zeros(0))
        self.zero_gradient = nn.Parameter(torch.ones(2))
        self.transposed = nn.Parameter(torch.randn(4, 4).t())
        self.register_buffer("view", self.student.bias.data)

    def forward(self, tokens, image):
        if self.training:
            self.scale.data = self.scale.data.clamp(max=1.2)
            for own, other in zip(self.teacher.parameters(), self.student.parameters()):
                own.data.lerp_(other.data, 0.5)
        self.lstm.flatten_parameters()
        hidden = self.lstm(self.embedding(tokens) + self.bounded(tokens))[0][:, -1]
        hidden = self.state(self.layers(torch.tanh(hidden + self.conv(image).flatten(1))))
        if not self.state.odd:
            hidden = hidden + self.sometimes(hidden)
        hidden = self.student(hidden) + self.teacher(hidden) @ self.transposed + self.view
        return self.head(hidden * self.scale) + self.empty.sum()


def loss(model, batch):
    result = nn.functional.cross_entropy(model(**batch["inputs"]), batch["label"])
    return result + (model.zero_gradient * -0.0).sum()


def make_task(dtype="float32", sparse=False):
    torch.set_default_dtype(getattr(torch, dtype))
    data = [
        {
            "inputs": {"tokens": torch.randint(7, (3,)), "image": torch.randn(2, 2, 2)},
            "label": index % 7,
        }
        for index in range(24)
    ]
    model = Quirks(sparse)
    torch.set_default_dtype(torch.float32)
    return caps.Task(model, data, data, loss)
