"""Refuses a validation or test set that the task has drawn with the run's seed.

Each seed would have another test set, which overlaps the training sets of the others. Giving the
task another seed instead would change the split of existing weights.

Synthetic data follows the seed too, and may. So the check builds the task again, changes only the
draws that can select samples, and compares the held-out sets.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable
from typing import get_args

import torch

from ...task import Task
from ..errors import TaskError
from ..user_code.reproducibility import content_size, digest, seed_generators
from ..user_code.selections import Draw, Selections
from ..user_code.side_process import SideProcess
from .datasets import held_out_sets

#: Of a larger set, only the first samples are compared.
_MAX_SAMPLES, _MAX_BYTES = 20_000, 64 << 20

#: For each held-out set, a value that changes with each kind of draw.
Fingerprints = dict[str, dict[Draw, int]]


def build_with_fixed_splits(build: Callable[[], Task], seed: int) -> Task:
    """Returns what `build` does after seeding. Raises TaskError if a split follows that seed."""

    def watched_build(changed: Draw | None) -> tuple[Task, set[Draw]]:
        seed_generators(seed)
        with (selections := Selections(changed)).watching():
            return build(), selections.seen

    def rebuild(changed: Draw | None) -> Fingerprints:
        return _fingerprints(watched_build(changed)[0])

    with contextlib.ExitStack() as stack:
        # These start before the build, which may import a module that splits.
        twins = {
            draw: stack.enter_context(SideProcess(functools.partial(rebuild, draw)))
            for draw in (None, *get_args(Draw))
        }
        task, draws = watched_build(None)
        if not draws:
            return task
        reader = stack.enter_context(SideProcess(functools.partial(_fingerprints, task)))
        # That process cannot read samples that this one has put on a GPU.
        own = reader.result() or twins[None].result() or {}
        for draw in sorted(draws):
            for name, other in (twins[draw].result() or {}).items():
                if name in own and own[name][draw] != other[draw]:
                    raise TaskError(
                        f"Task.{name} comes from a random split that follows the run's seed, so "
                        "other seeds train on its samples; give the split a seed of its own, such "
                        "as generator=torch.Generator().manual_seed(0) or random_state=0, or set "
                        "data.split_seed = -1 to give each seed its own split"
                    )
    return task


def _fingerprints(task: Task) -> Fingerprints:
    result: Fingerprints = {}
    for name, dataset in held_out_sets(task).items():
        digests, size = [], 0
        for index in range(min(len(dataset), _MAX_SAMPLES)):
            seed_generators(0, torch.device("cpu"))  # for random transforms
            digests.append(digest(sample := dataset[index]))
            if (size := size + content_size(sample)) > _MAX_BYTES:
                break
        result[name] = {"shuffle": digest(sorted(digests)), "mask": len(dataset)}
    return result
