"""Repeats the PDMM row of the GPT study in plain PyTorch, and prints the mean test loss."""

import argparse
import sys
from pathlib import Path

import torch

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = "runtime/python", "scenarios/reproductions/nanogpt", "tests/runtime/python/tasks"
sys.path += [str(ROOT / x) for x in FOLDERS]

from gpt_task import make_task, next_token_loss  # noqa: E402

import pdmm_ring  # noqa: E402


def shuffled_batches(windows, size):
    while True:
        yield from windows[torch.randperm(len(windows))].split(size)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("text", help="the input.txt of Tiny Shakespeare")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    torch.manual_seed(arguments.seed)
    task = make_task(arguments.text, context_length=32, layers=2, heads=4, width=64)
    shards = task.train[torch.randperm(len(task.train))].tensor_split(pdmm_ring.NODES)
    batches = [shuffled_batches(x, 16) for x in shards]
    test = task.test[torch.randperm(len(task.test))[:512]]

    def loss(model, rank):
        return next_token_loss(model, next(batches[rank]))

    for step, models in enumerate(pdmm_ring.train(task.model, loss, 832, lr=0.004, warmup=64), 1):
        if step % 64 == 0:
            with torch.no_grad():
                mean = sum(next_token_loss(x, test) for x in models) / len(models)
            print(f"step {step}: test loss {mean:.3f}", flush=True)


if __name__ == "__main__":
    main()
