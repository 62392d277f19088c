"""Sums of clipped per-sample gradients, computed with Opacus. The program adds the noise."""

from __future__ import annotations

import contextlib
import math
import random
import warnings
from collections.abc import Callable, Iterator, Sequence
from typing import Any
from unittest import mock

import numpy as np
import torch

from ...task import Task
from ..devices import generator_state
from ..errors import TaskError, format_error
from ..model.objective import Objective
from ..model.roles import autograd_nodes
from ..user_code.reproducibility import digest

#: Returns a batch of the given samples, and its count.
BatchReader = Callable[[Sequence[int]], "tuple[Any, float]"]

_TRIAL_SAMPLES = 16
_MEAN = 1  # at::Reduction::Mean
_COUPLED_SAMPLES = (
    "a sample's gradient depends on the other samples of its batch, which voids DP-SGD. The loss "
    "must be a mean of terms that each depend on one sample; set Task.count to its denominator if "
    "that is not the batch size, as with class weights or ignored labels, and do not use "
    'reduction="sum"'
)


def is_prepared_by_opacus(model: torch.nn.Module) -> bool:
    """Opacus wraps the model, or only adds hooks and marks the parameters."""
    classes = {x.__name__ for module in model.modules() for x in type(module).__mro__}
    return any("GradSampleModule" in x for x in classes) or any(
        hasattr(x, "grad_sample") for x in model.parameters()
    )


def unwrap_opacus(make_task: Callable[[], Task]) -> tuple[Task, dict[str, float] | None]:
    """Builds a task that calls ``make_private``, and returns it with the plain model.

    Also returns the noise multiplier and clipping norm, if it has created one DPOptimizer.
    """
    from opacus.optimizers import DPOptimizer

    initialize = DPOptimizer.__init__
    with mock.patch.object(DPOptimizer, "__init__", autospec=True, side_effect=initialize) as spy:
        task = make_task()
    while hasattr(task.model, "to_standard_module"):
        task.model = task.model.to_standard_module()
    for parameter in task.model.parameters():
        vars(parameter).pop("grad_sample", None)
    if is_prepared_by_opacus(task.model) or hasattr(task.model, "autograd_grad_sample_hooks"):
        raise TaskError(
            "Task.model has parts that Opacus has prepared; pass the plain model, and set "
            'privacy.level = "sample"'
        )
    optimizers = {id(x.args[0]): x.args[0] for x in spy.call_args_list}
    if len(optimizers) != 1 or type(only := optimizers.popitem()[1]) is not DPOptimizer:
        return task, None
    settings = {"noise_multiplier": only.noise_multiplier, "clip_norm": only.max_grad_norm}
    is_valid = all(1e-30 <= x <= 1e6 for x in settings.values())
    return task, {k: float(x) for k, x in settings.items()} if is_valid else None


class PerSampleClipper:
    """A sample's gradient is that of its terms in the loss, before the division by their count."""

    def __init__(self, objective: Objective) -> None:
        try:
            from opacus import GradSampleModule
            from opacus.validators import ModuleValidator
        except ImportError as error:
            raise TaskError(
                f'privacy.level = "sample" needs Opacus for a Python task ({error}); run '
                "`pip install opacus`"
            ) from None
        self._objective, self._model = objective, objective.model
        for problem in ModuleValidator.validate(self._model, strict=False)[:1]:
            raise TaskError(
                f"Opacus rejects the model: {str(problem).rstrip('.')}. "
                "opacus.validators.ModuleValidator.fix(model) replaces such layers"
            )
        self._parameters = {k: x for k, x in self._model.named_parameters() if x.requires_grad}
        self._hooks = GradSampleModule(self._model, loss_reduction="sum", strict=False)
        self._hooks.disable_hooks()
        #: For each cross entropy in the loss, its denominator over the batch's count.
        self._denominators: dict[int, float] = {}
        #: Whether samples may affect each other in a way that `check` cannot measure.
        self._needs_single_samples = False
        for module in self._model.modules():  # the hooks of Opacus need a layer's own output
            if getattr(module, "inplace", None) is True:
                module.inplace = False

    def clipped_sum(
        self, read: BatchReader, samples: Sequence[int], clip_norm: float, may_mix: bool
    ) -> torch.Tensor:
        """Returns [P] in float64. A gradient that is not finite counts as zero.

        A sample gets a pass of its own wherever the others could affect it, as with `may_mix`.
        """
        sizes = [x.numel() for x in self._parameters.values()]
        result = torch.zeros(sum(sizes), dtype=torch.float64, device="cpu")
        sums = dict(zip(self._parameters, result.split(sizes)))

        def add_if_finite(part: Sequence[int]) -> bool:
            batch, count = read(part)
            gradients = self._gradients(batch, len(part), count)
            rows = {k: x.reshape(len(part), -1) for k, x in gradients.items()}
            norms = [torch.linalg.vector_norm(x, dim=1, dtype=torch.float64) for x in rows.values()]
            if not norms or not (norm := torch.stack(norms).norm(dim=0)).isfinite().all():
                return False
            factors = (clip_norm / norm).clamp(max=1)
            for name, values in rows.items():
                sums[name] += (factors @ values.double()).cpu()
            return True

        # A value that is not finite may have spread, or made the loss skip the whole batch.
        if may_mix or self._needs_single_samples or not add_if_finite(samples):
            for sample in samples:
                add_if_finite([sample])
        return result

    def check(self, read: BatchReader, available: int, seed: Callable[[int], None]) -> None:
        """Raises TaskError unless trial samples have the same gradients alone and together.

        Otherwise, one sample would change the others' gradients, and clipping would not bound it.
        """

        def gradients(positions: Sequence[int], draw: int = 0) -> torch.Tensor:
            batch, count = read(positions)
            seed(draw)
            before = _random_state(self._objective.device)
            own = self._gradients(batch, len(positions), count)
            # Random code, such as mixup, may combine samples in only some of the batches.
            self._needs_single_samples |= _random_state(self._objective.device) != before
            for name, x in self._parameters.items():
                if x.grad is not None and not (name in own and _close(own[name].sum(0), x.grad)):
                    raise TaskError(
                        f"Opacus misses a part of the gradient of '{name}', because it is used "
                        "outside its own module; move a penalty to the optimizer's weight decay"
                    )
            rows = [
                own[k] if k in own else x.new_zeros(len(positions), x.numel())
                for k, x in self._parameters.items()
            ]
            return torch.cat([x.reshape(len(positions), -1).double() for x in rows], dim=1)

        def _close(a: torch.Tensor, b: torch.Tensor) -> bool:
            error, scale = (a.double() - b.double()).norm(), b.double().norm()
            return not error > self._objective.tolerance() * scale + 1e-5

        spread = random.Random(0).sample(range(available), min(_TRIAL_SAMPLES, available))
        with self._without_dropout(), self._watching_precision():
            together = gradients(spread)
            if _close(gradients(spread, draw=1), together):
                apart = torch.cat([gradients([i]) for i in spread])
            else:  # a random layer repeats its values only in a batch of the same size
                together, apart = together[0], gradients(spread[:1] * len(spread))[0]
        self._model.zero_grad(set_to_none=True)
        if not _close(apart, together):
            raise TaskError(_COUPLED_SAMPLES)
        # The trial proves nothing without gradients to compare.
        if len(spread) < 2 or not together.any() or not together.isfinite().all():
            self._needs_single_samples = True

    def _gradients(self, batch: Any, size: int, count: float) -> dict[str, torch.Tensor]:
        """Returns [size, ...] for each parameter that has a gradient."""
        self._model.zero_grad(set_to_none=True)
        self._hooks.enable_hooks()
        try:
            with warnings.catch_warnings():
                warnings.filterwarnings("ignore", ".*[Ff]ull backward hook")
                loss = self._objective.training_scores(batch).loss
                self._check_denominators(loss, count)
                (loss * count).backward()
            result = {k: x.grad_sample for k, x in self._parameters.items()}
        except (RuntimeError, ValueError, NotImplementedError) as error:
            raise TaskError(f"in a step with per-sample gradients: {format_error(error)}") from None
        finally:
            self._hooks.disable_hooks()
            self._reset()
        result = {k: x for k, x in result.items() if x is not None}
        for name, values in result.items():
            if not torch.is_tensor(values) or len(values) != size:
                raise TaskError(
                    f"Opacus has no gradient of '{name}' for each sample; the first dimension of "
                    "every layer's input must be the batch, so give a Hugging Face model "
                    "position_ids of the shape of its input_ids"
                )
        return result

    def _check_denominators(self, loss: torch.Tensor, count: float) -> None:
        """A rare class weight or ignored label changes a denominator only in a few batches."""
        means = [
            x
            for x in autograd_nodes(loss)
            if type(x).__name__.startswith("NllLoss") and x._saved_reduction == _MEAN
        ]
        for index, node in enumerate(means if count else []):
            ratio = float(node._saved_total_weight) / count
            expected = self._denominators.setdefault(index, ratio)
            has_uncounted_weights = (
                node._saved_weight is not None and not self._objective.task.count
            )
            if has_uncounted_weights or not math.isclose(
                ratio, expected, rel_tol=self._objective.tolerance()
            ):
                raise TaskError(_COUPLED_SAMPLES)

    def _reset(self) -> None:
        """Also forgets forward passes whose outputs the loss did not use."""
        for parameter in self._parameters.values():
            parameter.grad_sample, parameter._forward_counter = None, 0
            vars(parameter).pop("_current_grad_sample", None)
        for module in self._model.modules():
            for name in ("activations", "max_batch_len"):
                if isinstance(vars(module).get(name), (list, int)):
                    delattr(module, name)

    @contextlib.contextmanager
    def _watching_precision(self) -> Iterator[None]:
        """In half precision, the size of a batch changes how all of its gradients are rounded."""

        def watch(_: torch.nn.Module, inputs: Any, output: Any) -> None:
            if torch.is_tensor(output) and output.dtype in (torch.bfloat16, torch.float16):
                self._objective.is_half_precision = True

        with torch.nn.modules.module.register_module_forward_hook(watch):
            yield
        self._needs_single_samples |= self._objective.is_half_precision

    @contextlib.contextmanager
    def _without_dropout(self) -> Iterator[None]:
        """Opacus sees only modules in training mode, so those with parameters stay in it."""
        modes = {x: x.training for x in self._model.modules()}
        for module in modes:
            module.training &= next(module.parameters(recurse=False), None) is not None
        try:
            yield
        finally:
            for module, mode in modes.items():
                module.training = mode


def _random_state(device: torch.device) -> int:
    return digest(
        random.getstate(), np.random.get_state(), torch.get_rng_state(), generator_state(device)
    )
