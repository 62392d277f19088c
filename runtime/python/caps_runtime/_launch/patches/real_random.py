"""Makes the generators of real GPUs the launcher's generator "gpu", without starting CUDA.

CUDA's default seed is random, so an unseeded program would not repeat. Starting CUDA would take GPU
memory from a program that does not use it, and break its forked children.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import torch

from ..generators import GENERATORS, Generator
from .hooks import PYTORCH, Function

#: The latest seed, and by device, how far each generator that has drawn since then has advanced.
_State = tuple[int, dict[int, int]]


def install() -> None:
    latest_seed = 0

    def manual_seed(original: Function, seed: int) -> None:
        nonlocal latest_seed
        latest_seed = int(seed)
        original(seed)  # PyTorch defers this until CUDA starts

    for name in ("manual_seed", "manual_seed_all"):
        PYTORCH.wrap(torch.cuda, name, manual_seed)
    seed_all = torch.cuda.manual_seed_all

    def get_state() -> _State:
        generators = torch.cuda.default_generators if torch.cuda.is_initialized() else ()
        offsets = enumerate(generator.get_offset() for generator in generators)
        return latest_seed, {device: offset for device, offset in offsets if offset}

    def set_state(state: _State) -> None:
        seed, offsets = state
        seed_all(seed)
        for device, offset in offsets.items():
            torch.cuda.default_generators[device].set_offset(offset)

    GENERATORS["gpu"] = Generator(seed_all, get_state, set_state)
