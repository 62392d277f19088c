"""Seeds the random generators that a launched script leaves unseeded, so that runs repeat.

The launcher runs one copy of the script per rank, even if the script spawns its ranks itself.

For the versions that were tested, see `hooks.PYTHON`, `NUMPY` and `PYTORCH`.
"""

from __future__ import annotations

import contextlib
import functools
import pickle
import random
import re
import traceback
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np
import torch

from ..callers import module_of
from ..generators import GENERATORS, restoring_generators, seed_generators
from ..node import Node
from ..script import main_source
from .hooks import NUMPY, PYTHON, PYTORCH, Function


class RankSeeds:
    """Seeds the random number generators that a script leaves unseeded.

    If the script is itself a rank, each copy of it needs different random numbers. If it is a
    parent that spawns the ranks, all copies stand for one process, and need the same numbers.

    Which case applies is known only when the script creates a process group or runs its processes.
    Until then, `expects_parent` is a guess. If the guess was wrong and the script has already drawn
    numbers, the run gets a warning.
    """

    def __init__(self, node: Node, expects_parent: bool) -> None:
        self._node, self._expects_parent = node, expects_parent
        self._is_role_known = self._has_drawn = False
        self._children = 0
        seed_generators(node.settings.seed, 0 if expects_parent else node.settings.node)
        #: The initial states of the generators that the script has not seeded.
        self._unseeded = {name: _state(name) for name in GENERATORS}
        #: The generators that the script seeds before its `__main__` guard. A spawned process
        #: imports the script, and so repeats only these seeds.
        self._seeded_on_import: set[str] = set()

    def note_seeding(self, name: str) -> None:
        """Notes that the script is about to seed the generator `name` itself."""
        if name in self._unseeded:
            if not _is_past_main_guard():
                self._seeded_on_import.add(name)
            self._has_drawn |= self._unseeded.pop(name) != _state(name)

    def note_process_group(self) -> None:
        """Notes that the script is a rank, and reseeds it if it was taken for a parent."""
        if not self._is_role_known and self._expects_parent:
            self._warn_of_draws("before init_process_group were the same on all ranks")
            self._seed_own(self._unseeded)
        self._is_role_known = True

    @contextlib.contextmanager
    def child(self, is_forked: bool) -> Iterator[None]:
        """Seeds the generators as in a new child process, and restores the parent's afterward.

        A forked child inherits all generators except Python's. A spawned child keeps only the seeds
        that the script sets when it is imported.
        """
        if not self._is_role_known and not self._expects_parent:
            self._warn_of_draws("before it started its processes differed among the ranks")
        before = self._is_role_known, self._has_drawn, dict(self._unseeded)
        self._is_role_known = True
        self._children += 1
        with restoring_generators():
            unseeded = GENERATORS.keys() - self._seeded_on_import
            self._seed_own(("random", "seeds") if is_forked else unseeded)
            yield
        self._is_role_known, self._has_drawn, self._unseeded = before

    def _seed_own(self, names: Iterable[str]) -> None:
        settings = self._node.settings
        seed_generators(settings.seed, settings.node, 1 + self._children, names=names)

    def _warn_of_draws(self, text: str) -> None:
        # Ignore "seeds", from which libraries draw when they create generators on import.
        changed = {name for name, state in self._unseeded.items() if state != _state(name)} - {
            "seeds"
        }
        if self._node.settings.nodes > 1 and (self._has_drawn or changed):
            self._node.warn(f"the random numbers that the script drew {text}; set a seed first")


def _is_past_main_guard() -> bool:
    """Whether the script has reached its `if __name__ == "__main__"`."""
    for frame, line in traceback.walk_stack(None):
        if module_of(frame) == "__main__" and frame.f_code.co_name == "<module>":
            return any(re.match("if.*__main__", text) for text in main_source().splitlines()[:line])
    return True


def _state(name: str) -> bytes:
    return pickle.dumps(GENERATORS[name].get_state())


def install(node: Node, expects_parent: bool) -> RankSeeds:
    seeds = RankSeeds(node, expects_parent)

    def seed(name: str, original: Function, *arguments: Any, **options: Any) -> Any:
        seeds.note_seeding(name)
        return original(*arguments, **options)

    PYTHON.wrap(random, "seed", functools.partial(seed, "random"))
    NUMPY.wrap(np.random, "seed", functools.partial(seed, "numpy"))
    for owner in (torch, torch.random):
        PYTORCH.wrap(owner, "manual_seed", functools.partial(seed, "torch"))
    for name in ("manual_seed", "manual_seed_all"):
        PYTORCH.wrap(torch.cuda, name, functools.partial(seed, "gpu"))
    return seeds
