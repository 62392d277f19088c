"""Refuses a validation or test set that the task has drawn with the run's seed.

Each seed would have another test set, which overlaps the training sets of the others. Giving the
task another seed instead would change the split of existing weights.

The check builds the task again with other results for one kind of random draw, and compares the
held-out sets. So it tells a split from synthetic data, which may follow the seed.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import itertools
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import torch

from ...task import Task
from ..errors import TaskError
from ..user_code.reproducibility import content_size, digest, seed_generators
from ..user_code.selections import Draw, Selections
from ..user_code.side_process import SideProcess
from .datasets import held_out_sets

#: Of a larger set, only the first samples are compared.
_MAX_SAMPLES, _MAX_BYTES = 20_000, 64 << 20


class _Fingerprint(NamedTuple):
    size: int
    #: For each sample, the digests of its fields, such as the input and the label.
    samples: list[tuple[int, ...]]


def build_with_fixed_splits(build: Callable[[], Task], seed: int) -> Task:
    """Returns what `build` does after seeding. Raises TaskError if a split follows that seed."""

    def watched_build(changed: Draw | None) -> tuple[Task, set[Draw]]:
        seed_generators(seed)
        with (selections := Selections(changed)).watching():
            return build(), selections.seen

    def rebuild(changed: Draw | None) -> dict[str, _Fingerprint]:
        sets = held_out_sets(watched_build(changed)[0])
        return {name: _fingerprint(dataset) for name, dataset in sets.items()}

    with contextlib.ExitStack() as stack:
        # These start before the build, which may import a module that splits.
        shuffled, masked, unchanged, generated, restored = (
            stack.enter_context(SideProcess(functools.partial(rebuild, draw)))
            for draw in ("shuffle", "mask", None, "values", None)
        )
        task, draws = watched_build(None)
        if draws <= {"values"}:
            return task
        shuffles = ("shuffle" in draws and shuffled.result()) or {}
        masks = ("mask" in draws and masked.result()) or {}
        # An unchanged build comes last, and so restores any files that the task writes.
        drawn = {
            name: own
            for name, own in (unchanged.result() or {}).items()
            if masks.get(name, own).size != own.size
            or _has_moved_samples(own, masks.get(name, own))  # by sorting random numbers
            or _has_other_samples(own, shuffles.get(name, own))
        }
        values = {}
        if drawn and "values" in draws:
            values = generated.result() or {}
            restored.result()
    for name in (name for name, own in drawn.items() if values.get(name, own) == own):
        raise TaskError(
            f"Task.{name} comes from a random split that follows the run's seed, so other seeds "
            "train on its samples; give the split a seed of its own, such as "
            "generator=torch.Generator().manual_seed(0) or random_state=0, or set "
            "data.split_seed = -1 to give each seed its own split"
        )
    return task


def _fingerprint(dataset: Any) -> _Fingerprint:
    samples, size = [], 0
    for index in range(min(len(dataset), _MAX_SAMPLES)):
        seed_generators(0, torch.device("cpu"))  # for random transforms
        sample = dataset[index]
        fields = list(sample.values()) if isinstance(sample, Mapping) else sample
        is_record = isinstance(sample, (tuple, Mapping))
        samples.append(tuple(map(digest, fields if is_record else [sample])))
        if (size := size + content_size(sample)) > _MAX_BYTES:
            break
    return _Fingerprint(len(dataset), samples)


def _has_moved_samples(first: _Fingerprint, second: _Fingerprint) -> bool:
    """Whether the sets differ, and a sample that each has once is in another place."""
    counts = [collections.Counter(own.samples) for own in (first, second)]
    return counts[0] != counts[1] and any(
        old != new and counts[0][new] == counts[1][new] == 1
        for old, new in zip(first.samples, second.samples)
    )


def _has_other_samples(first: _Fingerprint, second: _Fingerprint) -> bool:
    """Whether the sets differ by more than their order or a preprocessing."""
    if sorted(first.samples) == sorted(second.samples):
        return False
    if _has_moved_samples(first, second):
        return True
    # After another preprocessing, the labels are still the same.
    columns = (itertools.zip_longest(*own.samples) for own in (first, second))
    return not any(old == new and len(set(old)) > 1 for old, new in zip(*columns))
