"""Tasks with samplers and streams, and the same recipes as DataLoader loops under DDP.

Usage: loaders.py FOLDER NODES
"""

import itertools
import os
import random
import sys
from pathlib import Path

import torch
from safetensors.torch import save_file
from torch import distributed, multiprocessing, nn
from torch.utils import data

import caps_runtime as caps

BATCH_SIZE, EPOCHS, SIZE, LR = 4, 3, 18, 0.1
KINDS = ["weighted", "by_length", "stream"]


def make_model():
    torch.manual_seed(5)
    return nn.Linear(2, 1)


def sequences(seed):
    generator = torch.Generator().manual_seed(seed)
    return [torch.randn(1 + index % 3, 2, generator=generator) for index in range(SIZE)]


def pad(samples):
    return nn.utils.rnn.pad_sequence(samples, batch_first=True)


def loss(model, batch):
    return (model(batch) - batch[..., :1].sin()).square().mean()


def weighted(dataset):
    generator = torch.Generator().manual_seed(3)
    return data.WeightedRandomSampler(
        [len(sequence) for sequence in dataset], 26, generator=generator
    )


class ByLength:
    """Batches of six time steps each."""

    def __init__(self, dataset):
        self.lengths, self.epoch = [len(sequence) for sequence in dataset], 0

    def set_epoch(self, epoch):
        self.epoch = epoch

    def __iter__(self):
        order, batches = list(range(len(self.lengths))), {}
        random.Random(self.epoch).shuffle(order)
        for index in order:
            length = self.lengths[index]
            batches.setdefault(length, []).append(index)
            if len(batches[length]) * length == 6:
                yield batches.pop(length)


class Shuffled(data.IterableDataset):
    def __init__(self, samples, rank=0, nodes=1):
        self.samples, self.rank, self.nodes, self.epoch = samples, rank, nodes, 0

    def set_epoch(self, epoch):
        self.epoch = epoch

    def __len__(self):
        return len(self.samples) // self.nodes

    def __iter__(self):
        order = random.Random(self.epoch).sample(self.samples, len(self.samples))
        return iter(order[self.rank :: self.nodes])


def make_task(kind, prefetch=0):
    fields = {
        "weighted": {"train": sequences, "sampler": weighted},
        "by_length": {"train": sequences, "batch_sampler": ByLength},
        "stream": {"train": Shuffled(sequences(0))},
    }[kind]
    test = Shuffled(sequences(9))
    return caps.Task(make_model(), test=test, loss=loss, collate=pad, prefetch=prefetch, **fields)


def train(kind, rank=0, nodes=1):
    """Returns the state dictionary after a plain loop."""
    dataset = sequences(rank)
    if kind == "weighted":
        loader = data.DataLoader(dataset, BATCH_SIZE, sampler=weighted(dataset), collate_fn=pad)
    elif kind == "by_length":
        loader = data.DataLoader(dataset, batch_sampler=ByLength(dataset), collate_fn=pad)
    else:
        loader = data.DataLoader(Shuffled(sequences(0), rank, nodes), BATCH_SIZE, collate_fn=pad)
    model = make_model()
    wrapped = nn.parallel.DistributedDataParallel(model) if nodes > 1 else model
    optimizer = torch.optim.SGD(model.parameters(), LR)
    for epoch in range(EPOCHS):
        for owner in (loader.dataset, loader.batch_sampler):
            if hasattr(owner, "set_epoch"):
                owner.set_epoch(epoch)
        for batch in loader:
            optimizer.zero_grad()
            loss(wrapped, batch).backward()
            optimizer.step()
    return model.state_dict()


class Counter(data.IterableDataset):
    def __iter__(self):
        return (torch.tensor([number, torch.rand(())]) for number in itertools.count())


def endless(prefetch=0, per_node=False):
    """Appends the numbers of each training batch to the file `seen`."""

    def logging_loss(model, batch):
        if model.training:
            with open("seen", "a") as file:
                file.write("".join(f"{number:.0f}\n" for number in batch[:, 0]))
        return loss(model, batch.cos())

    stream = (lambda _: Counter()) if per_node else Counter()
    return caps.Task(make_model(), stream, sequences(0)[::3], logging_loss, prefetch=prefetch)


def scheduled_by_epoch():
    task = endless()
    task.optimizer = lambda model: torch.optim.SGD(model.parameters(), LR)
    task.scheduler = lambda optimizer, _: torch.optim.lr_scheduler.ExponentialLR(optimizer, 0.5)
    task.scheduler_interval = "epoch"
    return task


class Noisy(data.Dataset):
    """Creates a file for each process that reads it."""

    def __len__(self):
        return 30

    def __getitem__(self, index):
        Path(f"reader-{os.getpid()}").touch()
        return torch.randn(2) + index / 30 + random.random()


def augmented(prefetch=0, sampler=False):
    model = nn.Sequential(nn.Dropout(0.3), make_model())
    fields = {"sampler": data.RandomSampler if sampler else None, "prefetch": prefetch}
    return caps.Task(model, Noisy(), loss=loss, **fields)


def growing():
    """The sampler has one more batch in each epoch."""

    class Growing(ByLength):
        def __iter__(self):
            return iter([[0]] * (1 + self.epoch))

    return caps.Task(make_model(), sequences(0), loss=loss, batch_sampler=Growing)


def train_with_ddp(rank, folder, nodes):
    distributed.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=nodes)
    for kind in KINDS:
        save_file(train(kind, rank, nodes), folder / f"{kind}-{rank}.safetensors")


if __name__ == "__main__":
    count = int(sys.argv[2])
    arguments = Path(sys.argv[1]).resolve(), count
    multiprocessing.start_processes(train_with_ddp, arguments, count, start_method="fork")
