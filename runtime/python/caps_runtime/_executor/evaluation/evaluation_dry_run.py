"""Evaluates a few samples before training, to learn how the task's metrics behave."""

from __future__ import annotations

import contextlib
import math
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from ..errors import list_names
from ..model.objective import Objective
from ..model.slots import Slot
from .footprint import evaluation_bytes, tensor_bytes
from .whole_set import WholeSetMetrics

_MAX_SAMPLES = 32
_MAX_BATCHES = 2

# The limits of an enlarged batch. Beyond them, the cost per batch no longer matters.
_MAX_BATCH_SIZE = 256
_MAX_MULTIPLE = 32
_MAX_CPU_BYTES = 64 << 20
_MAX_DEVICE_BYTES = 512 << 20


class EvaluationDryRun:
    """Finds whether higher is better for each metric, and warns about misleading scores.

    It also finds how large the batches of an evaluation may be.

    Exceptions are ignored, because a metric may be undefined for so few samples. A real error shows
    in the first evaluation.

    Args:
        read: Maps a seed and sample indices to a batch and the denominator of its means.
        size: The number of samples in the set.
    """

    def __init__(
        self,
        objective: Objective,
        whole_set: WholeSetMetrics,
        read: Callable[[int, Sequence[int]], tuple[Any, float]],
        size: int,
        batch_size: int,
    ) -> None:
        self._objective, self._whole_set, self._read = objective, whole_set, read
        self._size, self._safe_size = size, batch_size
        count = min(size, _MAX_SAMPLES, _MAX_BATCHES * max(2, batch_size))
        self._samples = self._spread(count)
        self._batch_size = min(batch_size, count)

    def directions(self) -> dict[str, bool]:
        """Returns ``higher_is_better`` for each whole-set metric that declares it."""
        return self._whole_set.directions(
            batch for batch, _ in self._batches(self._samples, self._batch_size, seed=0)
        )

    def warnings(self) -> list[str]:
        """Names the metrics that change with the batch size, unless they are random anyway."""
        size = self._batch_size
        other_size = 2 if size == 1 else math.ceil(size / 3)
        values, others = self._evaluate(size), self._evaluate(other_size)
        names = [
            name for name in values if name in others and self._differ(values[name], others[name])
        ]
        # A metric that also changes with the seed is random, so the batch size is not to blame.
        reseeded = self._evaluate(size, seed=1) if names else {}
        return [
            f"'{name}' depends on evaluation.batch_size: on {len(self._samples)} samples, it is "
            f"{values[name]:.5g} in batches of {size} and {others[name]:.5g} in batches of "
            f"{other_size}; return means whose denominator is Task.count, and compute other "
            "metrics over the whole set, with a dictionary in Task.metrics"
            for name in names
            if math.isclose(values[name], reseeded.get(name, math.nan), rel_tol=1e-7)
        ]

    def unsaved_state_warnings(self, unsaved: list[Slot]) -> list[str]:
        """Warns if the scores depend on state that weight files omit. Modifies that state.

        `unsaved` holds a node's buffers and attributes that are not in the model's ``state_dict``.
        """
        if not unsaved:
            return []
        values = self._evaluate(self._batch_size)
        for slot in unsaved:
            slot.assign(slot.tensor() + 1)
        others = self._evaluate(self._batch_size)
        if not any(self._differ(values[name], others[name]) for name in values if name in others):
            return []
        return [
            "saved models will not reproduce their scores, which depend on values outside "
            f"state_dict(); make {list_names([slot.name for slot in unsaved])} persistent buffers"
        ]

    def largest_batch_size(self) -> int:
        """Returns the largest multiple of the batch size that is small and changes no metric."""
        with contextlib.suppress(Exception):  # the task may accept only its own batch size
            return self._safe_size * self._largest_multiple()
        return self._safe_size

    def _largest_multiple(self) -> int:
        size = self._safe_size
        multiple = min(_MAX_MULTIPLE, min(_MAX_BATCH_SIZE, self._size) // size)
        if multiple < 2:
            return 1
        needed = evaluation_bytes(self._objective, self._read(0, self._spread(size))[0])
        limit = _MAX_CPU_BYTES if self._objective.device.type == "cpu" else _MAX_DEVICE_BYTES
        multiple = min(multiple, int(limit // max(1, needed)))
        if multiple < 2:
            return 1
        # If samples differ in size, an unseen one could make a large batch exceed the memory.
        samples = self._spread(size * multiple)
        part_bytes, *others = {tensor_bytes(part) for part, _ in self._batches(samples, size, 0)}
        if others or not part_bytes:
            return 1
        # A collate function may drop samples, as one does whose samples are whole batches.
        whole, _ = self._read(0, samples)
        if tensor_bytes(whole) != multiple * part_bytes:
            return 1
        # An untrained model hardly depends on its input, so compare more closely than `_differ`.
        expected, found = self._means(samples, size), self._means(samples, len(samples))
        tolerance = self._objective.tolerance() / 50
        agrees = expected.keys() == found.keys() and all(
            math.isclose(value, found[name], rel_tol=tolerance, abs_tol=1e-9)
            for name, value in expected.items()
        )
        if agrees and self._whole_set:  # Task.predict must accept the batch too
            self._whole_set.compute([whole])
        return multiple if agrees else 1

    def _spread(self, count: int) -> list[int]:
        """Returns samples from all parts of the set, which may be sorted."""
        return [i * self._size // count for i in range(count)]

    def _differ(self, first: float, second: float) -> bool:
        return not math.isclose(first, second, rel_tol=self._objective.tolerance(), abs_tol=1e-6)

    def _batches(self, samples: list[int], size: int, seed: int) -> Iterator[tuple[Any, float]]:
        for first in range(0, len(samples), size):
            yield self._read(seed, samples[first : first + size])

    def _evaluate(self, size: int, seed: int = 0) -> dict[str, float]:
        result = {}
        with contextlib.suppress(Exception):
            result.update(self._means(self._samples, size, seed))
            if self._whole_set:
                batches = self._batches(self._samples, size, seed)
                result.update(self._whole_set.compute(batch for batch, _ in batches))
        return result

    def _means(self, samples: list[int], size: int, seed: int = 0) -> dict[str, float]:
        sums: dict[str, float] = defaultdict(float)
        counts: dict[str, float] = defaultdict(float)
        for batch, count in self._batches(samples, size, seed):
            if count == 0:
                continue
            scores = self._objective.evaluation_scores(batch).report(count)
            for name, mean in {"loss": scores.loss, **scores.metrics}.items():
                sums[name] += count * mean
                counts[name] += count
        return {name: sums[name] / counts[name] for name in sums}
