"""Updates a torchmetrics object in a way that does not depend on the batch size."""

from __future__ import annotations

import copy
from typing import Any

import torch

from ..errors import TaskError

_ELEMENTS_PER_UPDATE = 2**22


class Accumulator:
    """Feeds predictions to a copy of a torchmetrics object, regardless of the batch size.

    The result of torchmetrics depends on how samples are grouped: for each update, it decides
    whether the predictions are logits or probabilities, or infers the range of images. This class
    therefore passes the whole set at once, or if that is too large, in parts of a fixed size.
    """

    def __init__(self, name: str, metric: Any, device: torch.device) -> None:
        # `reset` alone is not enough: a MetricCollection groups its metrics by its first batch.
        metric = copy.deepcopy(metric)
        metric.reset()
        self._name = name
        self._metric = metric.to(device) if hasattr(metric, "to") else metric
        modules = list(metric.modules()) if isinstance(metric, torch.nn.Module) else []
        # A metric that runs a network, such as LPIPS, gets each batch as it comes, because a large
        # part might not fit into memory.
        self._has_network = any(True for module in modules for _ in module.parameters())
        self._detects_logits = any(map(_is_classification_metric, modules))
        self._taken_for_probabilities: set[bool] = set()
        self._pending: list[tuple[torch.Tensor, torch.Tensor]] = []
        self._pending_rows = 0

    def add(self, predictions: Any, targets: Any) -> None:
        if self._has_network or not _have_same_rows(predictions, targets):
            self._flush()
            self._update(predictions, targets)
            return
        # Collect rows for as long as they can be concatenated.
        pair = torch.atleast_1d(predictions.clone(), targets.clone())
        if self._pending and any(
            new.shape[1:] != old.shape[1:] for new, old in zip(pair, self._pending[0])
        ):
            self._flush()
        self._pending.append(pair)
        self._pending_rows += len(pair[0])
        # Pass on complete parts, but hold one back, so that the last update is never a small rest.
        rows = max(1, _ELEMENTS_PER_UPDATE // max(1, pair[0].shape[1:].numel()))
        if self._pending_rows >= 2 * rows:
            parts = list(zip(*(tensor.split(rows) for tensor in self._take_pending())))
            complete = sum(len(part) == rows for part, _ in parts)
            for part in parts[: complete - 1]:
                self._update(*part)
            self._pending = parts[complete - 1 :]
            self._pending_rows = sum(len(part) for part, _ in self._pending)

    def compute(self) -> Any:
        self._flush()
        return self._metric.compute()

    def _take_pending(self) -> list[torch.Tensor]:
        pending, self._pending, self._pending_rows = self._pending, [], 0
        return [torch.cat(tensors) for tensors in zip(*pending)]

    def _flush(self) -> None:
        if self._pending:
            self._update(*self._take_pending())

    def _update(self, predictions: Any, targets: Any) -> None:
        # torchmetrics takes an update for probabilities if all its values are in [0, 1].
        if self._detects_logits and _has_real_values(predictions):
            self._taken_for_probabilities.add(bool(((predictions >= 0) & (predictions <= 1)).all()))
            if len(self._taken_for_probabilities) > 1:
                raise TaskError(
                    f"the metric '{self._name}' would take some batches for logits and others for "
                    "probabilities; return probabilities from Task.predict"
                )
        self._metric.update(predictions, targets)


def _is_classification_metric(metric: Any) -> bool:
    return any(
        base.__module__.startswith("torchmetrics.classification") for base in type(metric).mro()
    )


def _have_same_rows(predictions: Any, targets: Any) -> bool:
    are_tensors = torch.is_tensor(predictions) and torch.is_tensor(targets)
    return are_tensors and len(torch.atleast_1d(predictions)) == len(torch.atleast_1d(targets))


def _has_real_values(values: Any) -> bool:
    return (
        torch.is_tensor(values)
        and values.is_floating_point()
        and values.numel() > 0
        and not values.isnan().any()
    )
