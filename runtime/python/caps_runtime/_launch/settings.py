"""What a program's process learns from the scenario."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
import torch


@dataclass(frozen=True)
class Settings:
    node: int
    #: The number of ranks or clients.
    nodes: int
    seed: int
    #: The working directory; empty for the current one.
    directory: str
    #: Whether compute times are measured instead of modeled.
    measure: bool
    #: The script, or the directory of the Flower app.
    path: str
    arguments: Sequence[str] = ()
    run_config: str = ""

    def seed_generators(self, *context: int) -> None:
        """Seeds PyTorch, NumPy and `random` for this node, in case the program does not."""
        seed = int(np.random.SeedSequence([self.seed, self.node, *context]).generate_state(1)[0])
        random.seed(seed)
        np.random.seed(seed)
        torch.default_generator.manual_seed(seed)
