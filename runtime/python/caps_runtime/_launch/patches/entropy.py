"""Seeds the program's unseeded generators, and warns of randomness that no seed determines.

A program under `caps_runtime launch` must repeat exactly, so that its run can be replayed. A
generator that it creates without a seed gets one from `SEEDS`, which the run's seed determines.

For the versions that were tested, see `hooks.PYTHON`, `NUMPY` and `PYTORCH`.
"""

from __future__ import annotations

import os
import random
from collections.abc import Callable
from typing import Any

import numpy as np
import torch

from ..callers import caller, is_user_code, module_of, source_line
from ..generators import SEEDS, seed_generators
from .hooks import NUMPY, PYTHON, PYTORCH, Function

#: The libraries whose use of entropy affects results. Others use it only for names, such as those
#: of temporary files.
_RANDOMIZED_ALGORITHMS = ("flwr.client.mod", "flwr.clientapp.mod", "opacus")


def install(warn: Callable[[str], None]) -> None:
    """Warns if the program reads the system's entropy, and seeds its unseeded generators."""

    def draw(original: Function, *arguments: Any) -> Any:
        frame = caller(("random", "secrets", "uuid"))
        if is_user_code(frame) or module_of(frame).startswith(_RANDOMIZED_ALGORITHMS):
            warn(
                f"{source_line(frame)} uses the system's entropy; if that affects messages or "
                "times, the run cannot be repeated, replayed or forked"
            )
        return original(*arguments)

    def seed(original: Function, generator: Any, a: Any = None, version: int = 2) -> None:
        is_unseeded = a is None and is_user_code(caller(("random",)))
        original(generator, SEEDS.getrandbits(64) if is_unseeded else a, version)

    PYTHON.wrap(os, "urandom", draw)
    PYTHON.wrap(random, "_urandom", draw)
    for owner in (torch, torch.random, torch.cuda, torch._C.Generator):
        PYTORCH.wrap(owner, "seed", draw)
    PYTORCH.wrap(torch.cuda, "seed_all", draw)
    # A new generator draws entropy even if it gets a seed next, so a warning would be wrong.
    PYTHON.wrap(random.Random, "seed", seed)
    PYTHON.replace(random, "seed", PYTHON.require(random, "_inst").seed)
    NUMPY.replace(np.random.bit_generator, "randbits", SEEDS.getrandbits)
    # The parent advances `SEEDS` after each fork, so that its children get different seeds.
    os.register_at_fork(after_in_parent=SEEDS.random, after_in_child=_seed_child)


def _seed_child() -> None:
    """Reseeds a forked child, in which `random` has just seeded itself from system entropy."""
    seed_generators(SEEDS.getrandbits(64), names=("random", "seeds"))
