"""Tasks for DP-SGD. `flaw` selects one that must be refused."""

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import DataLoader, TensorDataset

import caps_runtime as caps


def images():
    generator = torch.Generator().manual_seed(0)
    pixels = torch.randn(16, 1, 6, 6, generator=generator) * torch.logspace(-2, 1, 16).view(
        -1, 1, 1, 1
    )
    return TensorDataset(pixels, torch.arange(16) % 3)


def network(norm=None, dropout=0, inplace=False):
    torch.manual_seed(0)
    norm = norm or nn.GroupNorm(2, 4)
    layers = nn.Conv2d(1, 4, 3), norm, nn.ELU(inplace=inplace), nn.Dropout(dropout), nn.Flatten()
    return nn.Sequential(*layers, nn.Linear(64, 3))


def classifier(flaw="", dropout=0):
    data = images()
    norms = {
        "batch_norm": nn.BatchNorm2d(4),
        "batch_statistics": nn.BatchNorm2d(4, track_running_stats=False),
    }
    losses = {
        "centered": lambda model, batch: functional.cross_entropy(
            model(batch[0] - batch[0].mean(0)), batch[1]
        ),
        "sum": lambda model, batch: functional.cross_entropy(
            model(batch[0]), batch[1], reduction="sum"
        ),
        "weights": lambda model, batch: functional.cross_entropy(
            model(batch[0]), batch[1], weight=torch.ones(3)
        ),
    }
    task = caps.Task(
        network(norms.get(flaw), dropout, inplace=True), data, data, loss=losses.get(flaw)
    )
    task.labels = data.tensors[1]
    if flaw == "max_norm":
        task.model[0].table = nn.Embedding(3, 2, max_norm=1e9)
    if flaw == "overlap":
        task.train = lambda node: data
    if flaw == "sampler":
        task.sampler = torch.utils.data.SequentialSampler
    if flaw == "step":
        task.optimizer = lambda model: torch.optim.SGD(model.parameters(), lr=0.1)

        def step(model, batch, optimizer):
            loss = functional.cross_entropy(model(batch[0]), batch[1])
            loss.backward()
            optimizer.step()
            return loss

        task.step = step
    return task


def rare(flaw):
    """One sample of 1,000, which the dry run misses, takes another branch or has no label."""
    inputs, labels = torch.zeros(1000, 2), torch.zeros(1000, dtype=torch.long)
    inputs[500], labels[500] = 1e6, -100 if flaw == "label" else 1
    model = nn.Sequential(nn.Linear(2, 2), nn.Linear(2, 2))
    nn.init.zeros_(model[1].weight)

    def loss(model, batch):
        logits = model[0](batch[0].clamp(max=1))
        if batch[0].any():
            logits = logits + functional.linear(batch[0], model[1].weight)
        return functional.cross_entropy(logits, batch[1])

    return caps.Task(model, TensorDataset(inputs, labels), loss=loss)


def tokens():
    """Sequences with different numbers of labels, and tied weights."""
    torch.manual_seed(0)
    model = nn.Sequential(nn.Embedding(7, 5), nn.LayerNorm(5), nn.Linear(5, 7))
    model[2].weight = model[0].weight
    inputs = torch.randint(7, (16, 6))
    labels = inputs.roll(1, 1).masked_fill(torch.arange(6) > torch.arange(16).view(-1, 1) % 6, -100)
    data = TensorDataset(inputs, labels)
    return caps.Task(
        model,
        data,
        data,
        loss=lambda model, batch: functional.cross_entropy(
            model(batch[0]).transpose(1, 2), batch[1]
        ),
        count=lambda batch: (batch[1] >= 0).sum(),
    )


def sequences(layer):
    """Models for which Opacus has no per-sample gradients."""
    model = {
        "penalty": nn.Linear(4, 4),
        "lstm": nn.LSTM(4, 4, batch_first=True),
        "attention": nn.TransformerEncoderLayer(4, 2, 8, dropout=0, batch_first=True),
    }[layer]

    def loss(model, batch):
        outputs = model(batch[0])[0] if layer == "lstm" else model(batch[0])
        penalty = model.weight.norm() if layer == "penalty" else 0
        return functional.cross_entropy(outputs[:, -1], batch[1]) + penalty

    return caps.Task(model, TensorDataset(torch.randn(16, 3, 4), torch.arange(16) % 4), loss=loss)


def prepared(noise=100.0, clip=0.01):
    import opacus

    data, model = images(), network(inplace=True)  # as in `classifier`, for the same rounding
    model, _, _ = opacus.PrivacyEngine().make_private(
        module=model,
        optimizer=torch.optim.SGD(model.parameters(), lr=0.1),
        data_loader=DataLoader(data, batch_size=16),
        noise_multiplier=noise,
        max_grad_norm=clip,
    )
    return caps.Task(model, data, data)


def with_target(is_direct=False):
    """Asks Opacus for epsilon 3 in two epochs, with batches of 4 of all 16 samples."""
    import opacus
    from opacus.accountants.utils import get_noise_multiplier

    data, model = images(), network()
    target = {"target_epsilon": 3, "target_delta": 1e-4, "epochs": 2}
    arguments = {
        "module": model,
        "optimizer": torch.optim.SGD(model.parameters(), lr=0.1),
        "data_loader": DataLoader(data, batch_size=4),
        "max_grad_norm": 1,
    }
    engine = opacus.PrivacyEngine(accountant="rdp")
    if is_direct:
        noise = get_noise_multiplier(sample_rate=0.25, **target)
        return caps.Task(engine.make_private(noise_multiplier=noise, **arguments)[0], data)
    return caps.Task(engine.make_private_with_epsilon(**target, **arguments)[0], data)


def wrapped():
    import opacus

    return caps.Task(opacus.GradSampleModule(network()), images())


def neighbors(kind, present):
    """Returns a task on one of two neighboring datasets, which differ in sample 1.

    Without `present`, that sample has no label, as if the batch had not drawn it.
    """
    dtype = torch.bfloat16 if kind == "bfloat16" else torch.float32
    inputs = 1 + torch.randn(600, 64, generator=torch.Generator().manual_seed(0))
    labels = torch.zeros(600, dtype=torch.long)
    inputs[1], labels[1] = (torch.nan if kind == "nan" else 100, 0) if present else (0, -100)
    model = nn.Linear(64, 2, bias=False).to(dtype)
    nn.init.zeros_(model.weight)

    def loss(model, batch):
        with torch.autocast("cpu", torch.bfloat16, enabled=kind == "autocast"):
            return functional.cross_entropy(model(batch[0]), batch[1]).nan_to_num()

    def collate(samples):
        inputs, labels = torch.utils.data.default_collate(samples)
        return inputs / (inputs.max() / 10).clamp(min=1), labels

    task = caps.Task(model, TensorDataset(inputs.to(dtype), labels), loss=loss)
    task.count = lambda batch: (batch[1] >= 0).sum()
    task.collate = collate if kind == "collate" else None
    return task


class Centered(nn.Module):
    def __init__(self, write):
        super().__init__()
        self.register_buffer("mean", torch.full((200,), 0.5))
        self.register_buffer("unset", None)
        self.layer, self.write = nn.Linear(200, 2), write

    def forward(self, x):
        if self.write == "element" and x.max() > 1:
            self.mean.data[1] = x.max()
        if self.write == "new" and x.max() > 1:
            self.unset = x.max()
        return self.layer(x - self.mean)


def buffered(write=""):
    """With `write`, the model stores the value 12345 of a sample that the dry runs miss."""
    inputs = torch.rand(200, 200)
    inputs[101, 0] = 12345
    return caps.Task(Centered(write), TensorDataset(inputs, torch.arange(200) % 2))


class Rows(torch.utils.data.IterableDataset):
    def __len__(self):
        return 8

    def __iter__(self):
        return iter(list(images())[:8])


def per_node(flaw=""):
    """Each call reads the data anew."""

    def train(node):
        if flaw == "stream":
            return Rows()
        indices = {"repeated": [node] * 8, "shared": range(7 * node, 7 * node + 8)}
        if flaw == "shuffled":
            return TensorDataset(*images()[torch.randperm(16)[:8]])
        return torch.utils.data.Subset(images(), indices.get(flaw, range(node, 16, 2)))

    return caps.Task(network(), train, TensorDataset(torch.rand(3, 1, 6, 6), torch.arange(3)))
