"""A task with batch normalization and one batch per node, and the same under PyTorch DDP.

Usage: replicas.py FOLDER NODES
"""

import sys
from pathlib import Path

import torch
from safetensors.torch import save_file
from torch import distributed, multiprocessing, nn

import caps_runtime as caps

STEPS = 10
SAMPLES = 8

# dtype, optimizer, its options and whether DDP broadcasts the buffers of rank 0.
CASES = {
    "momentum": ("float32", "sgd", {"lr": 0.05, "momentum": 0.9}, True),
    "adamw": ("float64", "adamw", {"lr": 0.01, "weight_decay": 0.5}, False),
}


def make_model(dtype):
    torch.manual_seed(5)
    layers = nn.Linear(4, 7, bias=False), nn.BatchNorm1d(7), nn.Tanh(), nn.Linear(7, 3)
    return nn.Sequential(*layers).to(getattr(torch, dtype))


def make_optimizer(model, name, options):
    return {"sgd": torch.optim.SGD, "adamw": torch.optim.AdamW}[name](model.parameters(), **options)


def batch(node, dtype):
    generator = torch.Generator().manual_seed(node)
    inputs = torch.randn(SAMPLES, 4, generator=generator) + node
    return inputs.to(getattr(torch, dtype)), torch.randint(3, (SAMPLES,), generator=generator)


def loss(model, node, dtype):
    inputs, labels = batch(node, dtype)
    return nn.functional.cross_entropy(model(inputs), labels)


def make_task(dtype):
    def data(node):
        return torch.utils.data.TensorDataset(*batch(node, dtype))

    return caps.Task(make_model(dtype), data, data(0))


def train_with_ddp(rank, folder, nodes):
    distributed.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=nodes)
    for case, (dtype, name, options, broadcast) in CASES.items():
        model = make_model(dtype)
        wrapped = nn.parallel.DistributedDataParallel(model, broadcast_buffers=broadcast)
        optimizer = make_optimizer(model, name, options)
        for _ in range(STEPS):
            optimizer.zero_grad()
            loss(wrapped, rank, dtype).backward()
            optimizer.step()
        save_file(model.state_dict(), folder / f"{case}-{rank}.safetensors")


if __name__ == "__main__":
    count = int(sys.argv[2])
    arguments = Path(sys.argv[1]).resolve(), count
    multiprocessing.start_processes(train_with_ddp, arguments, count, start_method="fork")
