"""Writes a trial's data as NumPy files, which every framework maps into memory."""

import gzip
from pathlib import Path

import numpy as np
import torch

from workloads import CONTEXT_LENGTH, VOCABULARY

# ./bootstrap installs both.
FASHION_MNIST = Path("/usr/share/datasets/fashion-mnist")
TEXT = Path("/usr/share/games/fortunes/cookie")


def write(trial):
    workload = trial.workload
    sizes = {"train": workload.nodes * workload.shard_size, "test": workload.test_samples}
    (trial.folder / "data").mkdir()
    for split, size in sizes.items():
        if workload.model == "gpt":
            tokens = read_tokens(split, size * CONTEXT_LENGTH + 1)
            arrays = {split: tokens}
        else:
            arrays = dict(zip([f"x_{split}", f"y_{split}"], read_images(split, size)))
        for name, array in arrays.items():
            np.save(trial.folder / "data" / name, array)


def read_tokens(split, count):
    text = np.fromfile(TEXT, np.uint8).astype(np.int64) % VOCABULARY
    return text[:count] if split == "train" else text[-count:]


def read_images(split, count):
    def read(name, header_size, *shape):
        prefix = {"train": "train", "test": "t10k"}[split]
        with gzip.open(FASHION_MNIST / f"{prefix}-{name}-ubyte.gz") as file:
            content = file.read(header_size + count * int(np.prod(shape)))
        return np.frombuffer(content, np.uint8, offset=header_size).reshape(count, *shape)

    pixels = read("images-idx3", 16, 1, 28, 28).astype(np.float32) / 255
    # The mean and standard deviation of Fashion-MNIST's training set.
    return (pixels - 0.286) / 0.353, read("labels-idx1", 8).astype(np.int64)


def load(trial, split):
    """Returns the inputs and the targets of "train" or "test"."""

    def mapped(name):
        return torch.from_numpy(np.load(trial.folder / "data" / f"{name}.npy", mmap_mode="c"))

    if trial.workload.model == "gpt":
        tokens = mapped(split)
        return tokens[:-1].view(-1, CONTEXT_LENGTH), tokens[1:].view(-1, CONTEXT_LENGTH)
    return mapped(f"x_{split}"), mapped(f"y_{split}")


def shard(workload, data, node):
    return [tensor.narrow(0, node * workload.shard_size, workload.shard_size) for tensor in data]


def shuffled_batches(workload, data):
    """Yields the batches of one epoch. Indexing tensors is faster than a DataLoader."""
    for indices in torch.randperm(len(data[0])).split(workload.batch_size):
        yield [tensor[indices] for tensor in data]


def endless_batches(workload, data, node):
    own = shard(workload, data, node)
    while True:
        yield from shuffled_batches(workload, own)
