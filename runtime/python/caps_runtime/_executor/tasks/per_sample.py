"""Computes the sums of clipped per-sample gradients for DP-SGD. The runtime adds the noise."""

from __future__ import annotations

import contextlib
import functools
import inspect
import random
import sys
from collections.abc import Callable, Iterator, Sequence
from typing import Any
from unittest import mock

import torch

from ...task import Task
from ..errors import TaskError, format_error
from ..model.objective import Objective
from ..model.roles import autograd_nodes
from ..user_code.determinism import without_tf32
from .private_failures import PrivatePasses

#: Returns a batch of the given samples, and the denominator of its mean loss (`Task.count`).
BatchReader = Callable[[Sequence[int]], "tuple[Any, float]"]

_DRY_RUN_SAMPLES = 16
_EMBEDDINGS = (torch.nn.Embedding, torch.nn.EmbeddingBag)
_MEAN = 1  # at::Reduction::Mean
_COUPLED_SAMPLES = (
    "a sample's gradient depends on the other samples of its batch, but DP-SGD computes each "
    "sample alone. The loss must be a mean of terms that each depend on one sample; set "
    "Task.count to its denominator if that is not the batch size, as with class weights or ignored "
    'labels, and use neither reduction="sum" nor batch statistics'
)


def is_prepared_by_opacus(model: torch.nn.Module) -> bool:
    """Opacus wraps the model, or only adds hooks and marks the parameters."""
    classes = {base.__name__ for module in model.modules() for base in type(module).__mro__}
    return any("GradSampleModule" in name for name in classes) or any(
        hasattr(parameter, "grad_sample") for parameter in model.parameters()
    )


def unwrap_opacus(make_task: Callable[[], Task]) -> tuple[Task, dict[str, float] | None]:
    """Builds a task that calls ``make_private``, and returns it with the plain model.

    Also returns the noise multiplier and clipping norm, if it has created one DPOptimizer, and the
    target for which Opacus has chosen that noise.
    """
    from opacus.optimizers import DPOptimizer

    # The task does not return its DPOptimizer, so observe the constructor to get the settings.
    initialize = DPOptimizer.__init__
    with (
        mock.patch.object(DPOptimizer, "__init__", autospec=True, side_effect=initialize) as spy,
        _watching_targets() as targets,
    ):
        task = make_task()
    # Remove the hooks and marks of Opacus, since `PerSampleClipper` does the clipping.
    while unwrap := getattr(task.model, "to_standard_module", None):
        task.model = unwrap()
    for parameter in task.model.parameters():
        vars(parameter).pop("grad_sample", None)
    if is_prepared_by_opacus(task.model) or hasattr(task.model, "autograd_grad_sample_hooks"):
        raise TaskError(
            "Task.model has parts that Opacus has prepared; pass the plain model, and set "
            'privacy.level = "sample"'
        )
    optimizers = {id(call.args[0]): call.args[0] for call in spy.call_args_list}
    if len(optimizers) != 1 or type(only := optimizers.popitem()[1]) is not DPOptimizer:
        return task, None
    settings = {"noise_multiplier": only.noise_multiplier, "clip_norm": only.max_grad_norm}
    settings |= targets.get(only.noise_multiplier, {})
    # These are the ranges of the keys in [privacy].
    is_valid = 0 < only.noise_multiplier <= 1e6 and 1e-30 <= only.max_grad_norm <= 1e30
    is_valid &= settings.get("target_epsilon", 0) <= 1e3 and 1e-12 <= settings.get("delta", 0.5) < 1
    return task, {name: float(value) for name, value in settings.items()} if is_valid else None


@contextlib.contextmanager
def _watching_targets() -> Iterator[dict[float, dict[str, float]]]:
    """Yields the epsilon and delta for which Opacus computes each noise multiplier.

    A task may call that function under a name of its own, which no patch would reach.
    """
    from opacus.accountants.utils import get_noise_multiplier

    targets = {}

    def note(code: object, offset: int, noise: float) -> None:
        given = sys._getframe(1).f_locals
        targets[noise] = {"target_epsilon": given["target_epsilon"], "delta": given["target_delta"]}

    monitoring, function = sys.monitoring, inspect.unwrap(get_noise_multiplier).__code__
    tool = next(tool for tool in reversed(range(6)) if monitoring.get_tool(tool) is None)
    monitoring.use_tool_id(tool, "caps_runtime")
    monitoring.register_callback(tool, monitoring.events.PY_RETURN, note)
    monitoring.set_local_events(tool, function, monitoring.events.PY_RETURN)
    try:
        yield targets
    finally:
        monitoring.set_local_events(tool, function, 0)
        monitoring.free_tool_id(tool)


class PerSampleClipper:
    """Sums the clipped gradients of the samples of a batch, for DP-SGD.

    Each sample is read and computed alone, so that it moves the sum by at most the clipping norm,
    whatever the weights are. A pass over the whole batch cannot promise that. One more sample can
    make PyTorch select other kernels, whose rounding can change every sample's prediction. Also,
    one overflow or exception in such a pass affects all samples.

    A sample's gradient is that of its terms in the loss, before the division by their count.
    """

    def __init__(self, objective: Objective, passes: PrivatePasses) -> None:
        self._objective, self._model, self._passes = objective, objective.model, passes
        self._parameters = [tensor for tensor in self._model.parameters() if tensor.requires_grad]
        self._size = sum(parameter.numel() for parameter in self._parameters)

    def clipped_sum(
        self, read: BatchReader, samples: Sequence[int], clip_norm: float
    ) -> torch.Tensor:
        """Returns the sum as a flat float64 vector. A failed or non-finite pass counts as zero.

        An error in `read` is raised, because the weights cannot provoke it.
        """
        total, gradient = self._zeros(), self._zeros()
        parts = self._split(gradient)

        def differentiate(batch: Any, count: float) -> bool:
            self._backward(self._objective.training_scores(batch).loss * count, parts)
            return True

        for position, sample in enumerate(samples):
            work = functools.partial(differentiate, *read([sample]))
            if not self._passes.attempt("sample", position, work):
                gradient.zero_()
            # No branch, so that the duration does not show whether the gradient is finite.
            factor = (clip_norm / torch.linalg.vector_norm(gradient)).clamp_(max=1).nan_to_num_(0)
            total.addcmul_(gradient.nan_to_num_(0, 0, 0), factor)
        return total.cpu()

    def check(self, read: BatchReader, available: int, seed: Callable[[int], None]) -> None:
        """Raises TaskError if passes over single samples would not minimize the batch's loss.

        This is a dry run on a few samples. The bound on a sample's influence does not rest on it.
        """

        def gradient(positions: Sequence[int], draw: int = 0) -> torch.Tensor:
            batch, count = read(positions)
            seed(draw)
            result = self._zeros()
            try:
                loss = self._objective.training_scores(batch).loss
                has_class_weights = _divides_by_class_weights(loss)
                self._backward(loss * count, self._split(result))
            except Exception as error:
                raise TaskError(
                    f"in a dry run of DP-SGD, which computes each sample alone: "
                    f"{format_error(error)}"
                ) from None
            if has_class_weights and self._objective.task.count is None:
                raise TaskError(_COUPLED_SAMPLES)
            return result

        for name, module in self._model.named_modules():
            if isinstance(module, _EMBEDDINGS) and module.max_norm is not None:
                raise TaskError(
                    f"'{name}' has max_norm, so its forward pass modifies the rows that a sample "
                    "uses, which would reveal that sample; remove max_norm or [privacy]"
                )
        # The gradient of a batch must equal the sum of the gradients of its samples. TF32
        # would hide that: in a deep CNN, its rounding changes the gradient by some percent.
        spread = random.Random(0).sample(range(available), min(_DRY_RUN_SAMPLES, available))
        with self._without_dropout(), self._watching_precision(), without_tf32():
            together, apart, scale = gradient(spread), self._zeros(), 0.0
            for sample in spread:
                apart += (of_sample := gradient([sample]))
                scale += float(of_sample.norm())
            repeated = gradient(spread, draw=1)
        tolerance = self._objective.tolerance() * scale + 1e-5
        # A random layer draws other values for a single sample, which leaves nothing to compare.
        is_random = (repeated - together).norm() > tolerance / 10
        if not is_random and (apart - together).norm() > tolerance:
            raise TaskError(_COUPLED_SAMPLES)

    def _zeros(self) -> torch.Tensor:
        return torch.zeros(self._size, dtype=torch.float64, device=self._objective.device)

    def _split(self, vector: torch.Tensor) -> list[torch.Tensor]:
        """Returns a view of `vector` [P] for each parameter."""
        parts = vector.split([parameter.numel() for parameter in self._parameters])
        return [part.view(parameter.shape) for part, parameter in zip(parts, self._parameters)]

    def _backward(self, loss: torch.Tensor, parts: Sequence[torch.Tensor]) -> None:
        """Overwrites `parts` with the gradients of the parameters."""
        for parameter in self._parameters:
            parameter.grad = None
        loss.backward()
        for parameter, part in zip(self._parameters, parts):
            if parameter.grad is None:
                part.zero_()
            else:
                part.copy_(parameter.grad.to_dense())
            parameter.grad = None

    @contextlib.contextmanager
    def _watching_precision(self) -> Iterator[None]:
        """Widens the objective's tolerance if the task uses autocast on its own."""

        def watch(_: torch.nn.Module, inputs: Any, output: Any) -> None:
            if torch.is_tensor(output) and output.dtype in (torch.bfloat16, torch.float16):
                self._objective.is_half_precision = True

        with torch.nn.modules.module.register_module_forward_hook(watch):
            yield

    @contextlib.contextmanager
    def _without_dropout(self) -> Iterator[None]:
        """Turns dropout off, by putting the layers without parameters in eval mode.

        The others stay in training mode, which some of them need for a gradient.
        """
        modes = {module: module.training for module in self._model.modules()}
        for module in modes:
            module.training &= next(module.parameters(recurse=False), None) is not None
        try:
            yield
        finally:
            for module, mode in modes.items():
                module.training = mode


def _divides_by_class_weights(loss: torch.Tensor) -> bool:
    """Whether the loss is a mean that is weighted by class.

    The dry run's samples may all have the same weight, so this looks at the autograd graph.
    """
    return any(
        type(node).__name__.startswith("NllLoss")
        and node._saved_reduction == _MEAN
        and node._saved_weight is not None
        for node in autograd_nodes(loss)
    )
