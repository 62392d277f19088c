"""Trains an embedding model with DistributedDataParallel, and compresses its gradients with CaPS.

Runs under `torchrun` and under `caps_runtime launch`.
"""

import argparse

import torch
import torch.distributed as dist
from torch import nn

import caps_runtime

WORDS = 10_000


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--plain", action="store_true", help="do not compress")
    arguments = parser.parse_args()
    dist.init_process_group("gloo")
    torch.manual_seed(dist.get_rank())
    model = nn.Sequential(nn.EmbeddingBag(WORDS, 32), nn.Linear(32, 1))
    model = nn.parallel.DistributedDataParallel(model)
    if not arguments.plain:
        caps_runtime.compress_gradients(model)
    optimizer = torch.optim.Adam(model.parameters(), lr=0.02)
    for _ in range(60):
        texts = (WORDS ** torch.rand(32, 8)).long()  # words by Zipf's law
        odd_minus_even = (2.0 * (texts % 2) - 1).mean(1, keepdim=True)
        loss = nn.functional.mse_loss(model(texts), odd_minus_even)
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        caps_runtime.log(loss=loss)  # optional
    dist.destroy_process_group()


if __name__ == "__main__":
    main()
