"""Starts three ranks by itself, twice, and a helper process."""

import os
from pathlib import Path

import torch
import torch.distributed as dist
import torch.multiprocessing as mp


def member(rank, size):
    dist.init_process_group("gloo", "tcp://127.0.0.1:1", rank=rank, world_size=size)
    dist.all_reduce(values := torch.full([750_000], rank + 1.0))
    Path(f"{rank}.txt").write_text(str(values[0].item()))


if __name__ == "__main__":
    mp.spawn(member, (3,), nprocs=3)
    assert [Path(f"{rank}.txt").exists() for rank in range(3)] == [True] * 3
    children = [mp.Process(target=member, args=(rank, 3)) for rank in range(3)]
    for child in children:
        child.start()
    for child in children:
        child.join()
        assert child.exitcode == 0
    results = mp.SimpleQueue()
    mp.get_context("fork").Process(target=lambda: results.put(os.getpid())).start()
    assert results.get() != os.getpid()
    print("=", Path("0.txt").read_text())
