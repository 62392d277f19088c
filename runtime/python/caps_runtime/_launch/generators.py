"""Seeds, saves and restores the global random number generators of a launched program.

That is a script or Flower app under `caps_runtime launch`. It repeats exactly even if it sets no
seed, because the launcher seeds these generators for each rank and for each call of a client.
"""

from __future__ import annotations

import contextlib
import random
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

import numpy as np
import torch

#: The source of seeds for the generators that the program creates without one.
SEEDS = random.Random(0)
#: The generator of the emulated GPU.
GPU = torch.Generator()
#: XORed into the GPU's seed, because a real GPU and the CPU draw different numbers from one seed.
GPU_SEED_MASK = 0x9E3779B9


class Generator(NamedTuple):
    """A common interface to the generators of `random`, NumPy and PyTorch."""

    seed: Callable[[int], Any]
    get_state: Callable[[], Any]
    set_state: Callable[[Any], Any]


def _of_torch(generator: torch.Generator, mask: int = 0) -> Generator:
    return Generator(
        lambda seed: generator.manual_seed(int(seed) ^ mask),
        lambda: generator.get_state().numpy(),
        lambda state: generator.set_state(torch.from_numpy(state)),
    )


#: With real GPUs, `patches.real_random` replaces "gpu".
GENERATORS = {
    "random": Generator(random.seed, random.getstate, random.setstate),
    "numpy": Generator(np.random.seed, np.random.get_state, np.random.set_state),
    "torch": _of_torch(torch.default_generator),
    "gpu": _of_torch(GPU, GPU_SEED_MASK),
    "seeds": Generator(
        lambda seed: SEEDS.seed(f"generators {seed}"), SEEDS.getstate, SEEDS.setstate
    ),
}


def seed_generators(*context: int, names: Iterable[str] = GENERATORS) -> None:
    """Seeds the generators in `names` with a hash of the non-negative numbers in `context`.

    `context` is typically the run's seed and the node's id.
    """
    seed = int(np.random.SeedSequence(context).generate_state(1)[0])
    for name in names:
        GENERATORS[name].seed(seed)


@contextlib.contextmanager
def restoring_generators() -> Iterator[None]:
    states = [(generator, generator.get_state()) for generator in GENERATORS.values()]
    yield
    for generator, state in states:
        generator.set_state(state)
