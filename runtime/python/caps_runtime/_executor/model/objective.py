"""Runs a task's forward passes in training and evaluation mode, and checks their results."""

from __future__ import annotations

import contextlib
import inspect
import operator
import warnings
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import torch
from torch.nn import functional

from ...task import Task
from ..devices import Scalar, make_current, read_scalars, to_device
from ..errors import TaskError
from ..names import plain_name
from ..transport.task_wire import BatchScores

_RESERVED_METRICS = ("", "loss", "perplexity", "samples")


@dataclass
class Scores:
    """The mean loss and metrics of a batch. Reading one from a device waits for that device."""

    loss: torch.Tensor
    metrics: dict[str, Scalar] = field(default_factory=dict)

    def report(self, count: float) -> BatchScores:
        """Returns the scores for the runtime. If `count` is 0, they are 0 instead of NaN.

        `count` is the denominator of the means, such as the number of samples or unmasked tokens.
        """
        if not count:
            return BatchScores(0, 0, dict.fromkeys(self.metrics, 0))
        loss, *metrics = read_scalars([self.loss, *self.metrics.values()])
        return BatchScores(count, loss, dict(zip(self.metrics, metrics)))


class Objective:
    """Computes a task's loss and metrics. An evaluation leaves the modules' modes unchanged."""

    def __init__(self, task: Task, autocast: str) -> None:
        """`autocast` is the key ``task.autocast``: "none", "bfloat16" or "float16"."""
        self.task = task
        self.model = task.model if task.device is None else task.model.to(task.device)
        self.device = next(self.model.parameters(), torch.empty(0)).device
        make_current(self.device)
        #: `Task.metrics` if it is a function of one batch; see `WholeSetMetrics` for other metrics.
        self.batch_metrics = (
            task.metrics if callable(task.metrics) and not is_accumulator(task.metrics) else None
        )
        self._autocast = autocast
        #: Whether ``Task.step`` has a parameter named ``step``, for the node's step count.
        self._takes_number = task.step and "step" in inspect.signature(task.step).parameters
        #: A dry run also sets this if the task turns out to use autocast itself.
        self.is_half_precision = autocast != "none" or any(
            parameter.dtype in (torch.bfloat16, torch.float16)
            for parameter in self.model.parameters()
        )
        if autocast == "float16":
            _require_float16_autocast(self.device)
        in_eval = _kept_in_eval(self.model)
        self.model.train()
        # Warn only about modules that train() would have switched. One that overrides train() to
        # stay in eval mode does so on purpose.
        self._doubtful = [
            plain_name(name)
            for name, module in self.model.named_modules()
            if module in in_eval and module.training and _may_be_in_eval_by_accident(module)
        ]
        for module in in_eval:
            module.training = False

    def warnings(self) -> list[str]:
        return [
            f"'{name}' is in eval mode and stays in it, so its dropout, batch statistics and "
            "gradient checkpointing are off; call model.train() before returning the task, or "
            "override train() if that is intended"
            for name in self._doubtful[:1]
        ]

    def place(self, batch: Any, samples: int) -> tuple[Any, float]:
        """Returns the batch on the model's device, and the denominator of the means over it."""
        placed = batch if self.device.type == "cpu" else to_device(batch, self.device)
        if self.task.count is not None:
            return placed, _checked_count(self.task.count(placed))
        is_default = self.task.loss is None and self.task.step is None
        return placed, _count_labels(batch[1]) if is_default else samples

    def tolerance(self) -> float:
        """Returns a relative error that rounding in a gradient stays well below."""
        return 0.05 if self.is_half_precision else 1e-3

    def training_scores(self, batch: Any) -> Scores:
        with torch.enable_grad(), self._precision():
            return self._scores(batch)

    def loss(self, batch: Any) -> torch.Tensor:
        with self._precision():
            return self._scores(batch).loss

    def step_scores(self, batch: Any, optimizers: Any, number: int = 0) -> Scores:
        """Takes the task's own training step, after `number` earlier ones."""
        assert self.task.step is not None
        keywords = {"step": number} if self._takes_number else {}
        with torch.enable_grad():
            result = self.task.step(self.model, batch, optimizers, **keywords)
        loss, metrics = result if isinstance(result, tuple) and len(result) == 2 else (result, {})
        if not isinstance(loss, (int, float)) and not (torch.is_tensor(loss) and loss.numel() == 1):
            raise TaskError(
                f"Task.step returned {describe_value(loss)}, expected the loss, or a pair of it "
                "and a dictionary of metrics"
            )
        loss = loss if torch.is_tensor(loss) else torch.tensor(loss, dtype=torch.float64)
        return Scores(loss.detach(), checked_metrics(metrics))

    def evaluation_scores(self, batch: Any) -> Scores:
        with self.evaluating():
            scores = self._scores(batch)
            if self.batch_metrics is not None:
                scores.metrics.update(checked_metrics(self.batch_metrics(self.model, batch)))
            return scores

    @contextlib.contextmanager
    def evaluating(self) -> Iterator[None]:
        with self.preserved_modes(), torch.no_grad(), self._precision():
            self.model.eval()
            yield

    @contextlib.contextmanager
    def preserved_modes(self) -> Iterator[None]:
        """Undoes calls of ``eval`` and ``train``."""
        modes = [(module, module.training) for module in self.model.modules()]
        try:
            yield
        finally:
            if not self.model.training:
                self.model.train()  # an override may have modified weights
            for module, is_training in modes:
                module.training = is_training

    def autocast(self, is_enabled: bool) -> contextlib.AbstractContextManager:
        """Turns ``task.autocast`` on or off, for code that may change the weights in between."""
        if self._autocast == "none":
            return contextlib.nullcontext()
        dtype = getattr(torch, self._autocast)
        return torch.autocast(self.device.type, dtype, is_enabled, cache_enabled=False)

    def _precision(self) -> contextlib.AbstractContextManager:
        if self._autocast == "none":
            return contextlib.nullcontext()
        return torch.autocast(self.device.type, getattr(torch, self._autocast))

    def _scores(self, batch: Any) -> Scores:
        result = (self.task.loss or _classification_loss)(self.model, batch)
        loss, metrics = result if isinstance(result, tuple) and len(result) == 2 else (result, {})
        if not torch.is_tensor(loss) or loss.numel() != 1:
            raise TaskError(f"Task.loss returned {describe_value(loss)}, expected a scalar tensor")
        return Scores(loss, checked_metrics(metrics))


def foreign_parameters(nodes: list[Any], model: torch.nn.Module) -> set[torch.nn.Parameter]:
    """Returns the parameters in an autograd graph that are outside the model."""
    leaves = (getattr(node, "variable", None) for node in nodes)
    used = {leaf for leaf in leaves if isinstance(leaf, torch.nn.Parameter)}
    return used - set(model.parameters())


def describe_value(value: Any) -> str:
    if torch.is_tensor(value):
        return f"a tensor of shape {list(value.shape)}"
    return type(value).__name__


def _require_float16_autocast(device: torch.device) -> None:
    """Raises `TaskError` unless the device has float16 autocast.

    It tries a product, because PyTorch may only warn and compute in float32.
    """
    one = torch.ones(1, 1, dtype=torch.float32, device=device)
    is_supported = False
    with warnings.catch_warnings(), contextlib.suppress(RuntimeError):
        warnings.simplefilter("ignore")
        with torch.autocast(device.type, torch.float16):
            is_supported = (one @ one).dtype == torch.float16
    if not is_supported:
        raise TaskError(
            f"task.autocast: PyTorch {torch.__version__} has no float16 autocast for the device "
            f'"{device.type}"; use "bfloat16" or a newer PyTorch'
        )


def _kept_in_eval(model: torch.nn.Module) -> set[torch.nn.Module]:
    """Returns the modules that the user has put in eval mode, and that thus stay in it.

    This excludes a whole model in eval mode, and a trainable Hugging Face model, because
    ``from_pretrained`` returns every model in eval mode.
    """
    loaded = [model]
    for module in model.modules():
        if hasattr(module, "save_pretrained") and _is_trainable(module):
            # With prompt tuning, the base of a PEFT model has no trainable parameter.
            base_of = getattr(type(module), "get_base_model", None)
            loaded += [module, base_of(module)] if base_of else [module]
    released = {module for root in loaded if not root.training for module in root.modules()}
    return {module for module in model.modules() if not module.training} - released


def _may_be_in_eval_by_accident(module: torch.nn.Module) -> bool:
    """Whether to warn that this module is in eval mode.

    Single layers and frozen networks are commonly put in eval mode on purpose.
    """
    is_network = next(module.children(), None) is not None
    return hasattr(module, "save_pretrained") or (is_network and _is_trainable(module))


def _is_trainable(module: torch.nn.Module) -> bool:
    return any(parameter.requires_grad for parameter in module.parameters())


def _checked_count(count: Any) -> float:
    try:
        result = float(count.detach() if torch.is_tensor(count) else count)
    except (TypeError, ValueError, RuntimeError):
        raise TaskError(f"Task.count returned {describe_value(count)}, expected a number") from None
    if not 0 <= result <= 2**40:  # sums of counts are 64-bit integers
        raise TaskError(f"Task.count returned {result:g}, expected a number from 0 to 2^40")
    return result


def _classification_loss(model: torch.nn.Module, batch: Any) -> tuple[torch.Tensor, dict]:
    if not isinstance(batch, (list, tuple)) or len(batch) != 2:
        raise TaskError("the default loss needs samples of the form (input, target); set Task.loss")
    logits, target = model(batch[0]), batch[1]
    if not torch.is_tensor(logits) or not torch.is_tensor(target) or target.is_floating_point():
        raise TaskError("the default loss needs logits and integer class labels; set Task.loss")
    loss = functional.cross_entropy(logits, target.long())
    predicted = logits.argmax(1)
    if not _is_short(target):  # without reading a number from a device
        correct, labels = (predicted == target).sum(), (target >= 0).sum()
        return loss, {"accuracy": correct.double() / labels.clamp(min=1)}
    listed = target.tolist()
    matches = sum(map(operator.eq, predicted.tolist(), listed))
    return loss, {"accuracy": matches / max(1, _count_listed(listed))}


def _count_labels(target: torch.Tensor) -> int:
    """Counts the labels that are not negative; ``cross_entropy`` ignores the label -100."""
    return _count_listed(target.tolist()) if _is_short(target) else int((target >= 0).sum())


def _count_listed(labels: list[int]) -> int:
    return len([label for label in labels if label >= 0])


def _is_short(labels: torch.Tensor) -> bool:
    """Whether the labels are so few that a Python loop is faster than PyTorch's operators."""
    return labels.is_cpu and labels.dim() == 1 and labels.numel() <= 256


def is_accumulator(metric: Any) -> bool:
    """Whether `metric` has the interface of a torchmetrics object."""
    return all(callable(getattr(metric, name, None)) for name in ("reset", "update", "compute"))


def checked_metrics(metrics: Any, expected: str = "its mean over the batch") -> dict[str, Scalar]:
    if not isinstance(metrics, Mapping):
        raise TaskError(f"the task's metrics are {describe_value(metrics)}, expected a dictionary")
    if "acc" in metrics and "accuracy" in metrics:
        raise TaskError("the metrics 'acc' and 'accuracy' would have the same columns; rename one")
    result: dict[str, Scalar] = {}
    for name, value in metrics.items():
        if not isinstance(name, str) or name in _RESERVED_METRICS:
            raise TaskError(f"the metric name {name!r} is reserved or not a string; rename it")
        try:
            if torch.is_tensor(value) and not value.is_cpu:
                result[name] = value.detach().reshape(()).clone()
            else:
                result[name] = float(value.detach() if torch.is_tensor(value) else value)
        except (TypeError, ValueError, RuntimeError):
            raise TaskError(
                f"the metric '{name}' is {describe_value(value)}, expected {expected}"
            ) from None
    return result
