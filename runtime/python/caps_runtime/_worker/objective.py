"""Forward passes in training and evaluation mode."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import torch
from torch.nn import functional

from ..task import Task
from .errors import TaskError

_RESERVED_METRICS = ("", "loss", "perplexity", "samples")


@dataclass
class Scores:
    """The mean loss and metrics of a batch."""

    loss: torch.Tensor
    metrics: dict[str, float] = field(default_factory=dict)
    #: Correctly classified samples of a built-in dataset.
    correct: int = 0


class Objective:
    """Computes a task's loss and metrics. Between calls, the model is in training mode."""

    def __init__(self, task: Task, autocast: str) -> None:
        self.task = task
        self.model = task.model if task.device is None else task.model.to(task.device)
        self.device = next(self.model.parameters(), torch.empty(0)).device
        self._autocast = autocast
        # A model that is itself in eval mode, as from_pretrained leaves it, freezes nothing.
        self._in_eval = [x for x in self.model.modules() if self.model.training and not x.training]
        self._train()

    def count(self, batch: Any, samples: int) -> int:
        """Returns the number of terms in the means over a batch."""
        if self.task.count is not None:
            if (result := int(self.task.count(batch))) < 0:
                raise TaskError(f"Task.count returned {result}, expected at least 0")
            return result
        return samples if self.task.loss is not None else _count_labels(batch[1])

    def training_scores(self, batch: Any) -> Scores:
        with torch.enable_grad(), self._precision():
            return self._scores(batch, top=1)

    def evaluation_scores(self, batch: Any, top: int) -> Scores:
        with self.evaluating():
            scores = self._scores(batch, top)
            if self.task.metrics is not None:
                scores.metrics.update(_checked_metrics(self.task.metrics(self.model, batch)))
            return scores

    @contextlib.contextmanager
    def evaluating(self) -> Iterator[None]:
        self.model.eval()
        try:
            with torch.no_grad(), self._precision():
                yield
        finally:
            self._train()

    def _train(self) -> None:
        self.model.train()
        for module in self._in_eval:
            module.training = False

    def _precision(self) -> contextlib.AbstractContextManager:
        if self._autocast == "none":
            return contextlib.nullcontext()
        return torch.autocast(self.device.type, getattr(torch, self._autocast))

    def _scores(self, batch: Any, top: int) -> Scores:
        result = (self.task.loss or _classification_loss)(self.model, batch)
        loss, metrics = result if isinstance(result, tuple) and len(result) == 2 else (result, {})
        if not torch.is_tensor(loss) or loss.numel() != 1:
            raise TaskError(f"Task.loss returned {describe_value(loss)}, expected a scalar tensor")
        return Scores(loss, _checked_metrics(metrics))


def foreign_parameters(loss: torch.Tensor, model: torch.nn.Module) -> set[torch.Tensor]:
    """Returns the parameters outside the model for which the loss has a gradient."""
    pending, seen = [loss.grad_fn], {None}
    while pending:
        if (node := pending.pop()) not in seen:
            seen.add(node)
            pending += [x for x, _ in node.next_functions]
    leaves = (getattr(x, "variable", None) for x in seen)
    return {x for x in leaves if isinstance(x, torch.nn.Parameter)} - set(model.parameters())


def describe_value(value: Any) -> str:
    if torch.is_tensor(value):
        return f"a tensor of shape {list(value.shape)}"
    return type(value).__name__


def _classification_loss(model: torch.nn.Module, batch: Any) -> tuple[torch.Tensor, dict]:
    if not isinstance(batch, (list, tuple)) or len(batch) != 2:
        raise TaskError("the default loss needs samples of the form (input, target); set Task.loss")
    logits, target = model(batch[0]), batch[1]
    if not torch.is_tensor(logits) or not torch.is_tensor(target) or target.is_floating_point():
        raise TaskError("the default loss needs logits and integer class labels; set Task.loss")
    loss = functional.cross_entropy(logits, target.long())
    counted = max(1, _count_labels(target))
    return loss, {"accuracy": int((logits.argmax(1) == target).sum()) / counted}


def _count_labels(target: torch.Tensor) -> int:
    return int((target >= 0).sum())  # cross_entropy ignores the label -100


def _checked_metrics(metrics: Any) -> dict[str, float]:
    if not isinstance(metrics, Mapping):
        raise TaskError(f"the task's metrics are {describe_value(metrics)}, expected a dictionary")
    result = {}
    for name, value in metrics.items():
        if not isinstance(name, str) or name in _RESERVED_METRICS:
            raise TaskError(f"the metric name {name!r} is reserved or not a string; rename it")
        try:
            result[name] = float(value.detach() if torch.is_tensor(value) else value)
        except (TypeError, ValueError, RuntimeError):
            raise TaskError(
                f"the metric '{name}' is {describe_value(value)}, expected its mean over the batch"
            ) from None
    return result
