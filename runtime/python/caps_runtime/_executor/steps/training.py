"""Computes gradients and local steps. The C++ side is runtime/bridge/tasks/python_training.cpp.

The results are bit for bit the same whether the model stays in the executor for several steps, or
returns to its node after each. ``vectors.absorb`` takes over what the user's code has assigned to
parameters, and ``commit`` makes an in-place change of a parameter's ``value`` take effect.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

import torch

from ..devices import Scalar, read_scalars
from ..errors import TaskError
from ..model.objective import Objective, Scores
from ..model.vectors import Gradients, SharedVectors
from ..optimization.shared_optimizers import SharedOptimizer
from ..transport.task_wire import (
    Place,
    SessionStart,
    StepRates,
    StepReport,
    TrainingBatch,
    TrainingStep,
)
from . import loss_scaling


@dataclass
class StepResult:
    """The scores and gradients of one step."""

    #: The means of each mini-batch, and their denominator.
    scores: list[tuple[Scores, float]] = field(default_factory=list)
    gradients: Gradients = field(default_factory=dict)
    #: The norm of the shared parameters' gradient after clipping, if it is measured.
    norm: Scalar = 0

    def clip(self, step: TrainingStep) -> None:
        """Clips the gradients in place as ``clip_grad_norm_`` does, and sets `norm`.

        Personal tensors, which a node never sends, count for the clipping but not for `norm`.
        """
        if not (step.max_grad_norm or step.measures_norm):
            return
        frozen, personal = set(step.frozen), set(step.personal)
        trained = {
            i: gradient
            for i, gradient in enumerate(self.gradients.values())
            if gradient is not None and i not in frozen
        }
        if not trained:
            return
        tensors = list(trained.values())
        if all([tensor.is_cpu for tensor in tensors]):
            norms = [norm.item() for norm in torch._foreach_norm(tensors)]
        elif len({tensor.device for tensor in tensors}) > 1:
            norms = read_scalars(map(torch.linalg.vector_norm, tensors))
        else:
            self._clip_on_device(tensors, [i not in personal for i in trained], step.max_grad_norm)
            return
        squares = {index: norm * norm for index, norm in zip(trained, norms)}
        scale = step.max_grad_norm / (sum(squares.values()) ** 0.5 + 1e-6)
        if step.max_grad_norm and scale < 1:
            for gradient in trained.values():
                gradient.mul_(scale)
        else:
            scale = 1
        self.norm = scale * sum([squares[i] for i in squares if i not in personal]) ** 0.5

    def _clip_on_device(
        self, gradients: list[torch.Tensor], are_shared: list[bool], limit: float
    ) -> None:
        """Computes the same without reading a number, which would wait for the device."""

        def total(norms: Sequence[torch.Tensor]) -> torch.Tensor:
            return torch.linalg.vector_norm(torch.stack(list(norms)), dtype=torch.float64)

        norms = torch._foreach_norm(gradients)
        whole = total(norms)
        shared = list(itertools.compress(norms, are_shared))
        self.norm = whole if all(are_shared) else total(shared) if shared else 0
        if limit:
            scale = torch.full_like(whole, limit) / (whole + 1e-6)
            scale = scale.where(scale < 1, 1)
            torch._foreach_mul_(gradients, scale.to(gradients[0].dtype))
            self.norm = scale * self.norm

    def report(self, vectors: SharedVectors | None = None) -> StepReport:
        """Waits for a device only once, if necessary through the `vectors` of a training step."""
        is_on_device = vectors is not None and not vectors.weights.is_cpu
        if is_on_device or isinstance(self.norm, torch.Tensor):
            read = read_scalars if vectors is None else vectors.read_scalars
            means = [value for own, _ in self.scores for value in (own.loss, *own.metrics.values())]
            self.norm, *rest = read([self.norm, *means])
            numbers = iter(rest)
            for scores, _ in self.scores:
                scores.loss = torch.tensor(next(numbers), dtype=torch.float64, device="cpu")
                scores.metrics = {name: next(numbers) for name in scores.metrics}
        batches = [scores.report(count) for scores, count in self.scores]
        return StepReport(
            batches, self.norm, [gradient is None for gradient in self.gradients.values()]
        )


@dataclass(frozen=True)
class Trainer:
    """Computes one step of the model that `vectors` has loaded."""

    objective: Objective
    vectors: SharedVectors
    #: Seeds the generators, and returns a batch and the denominator of its means.
    read: Callable[[TrainingBatch], tuple[Any, float]]
    #: Raises an error if the task has changed a value that all nodes share.
    check: Callable[[], None]
    uses_float16: bool

    def gradient(self, step: TrainingStep) -> StepResult:
        """Returns the clipped mean of the mini-batches' gradients, weighted by their counts."""
        result, total = StepResult(), 0.0
        for index, description in enumerate(step.batches):
            if index > 0:
                self.vectors.clear_gradients()
                self.vectors.buffers.round()
            batch, count = self.read(description)
            scores = self.objective.training_scores(batch)
            gradients = self._backward(scores.loss, count)
            loss = scores.loss.detach()
            # A model that is compiled to CUDA graphs overwrites its results in its next pass.
            if index + 1 < len(step.batches) and not loss.is_cpu:
                loss = loss.clone()
                gradients = {
                    name: None if gradient is None else gradient.clone()
                    for name, gradient in gradients.items()
                }
            result.scores.append((Scores(loss, scores.metrics), count))
            total += count
            if index > 0:
                gradients = _mix(result.gradients, gradients, count / total if count else 0)
            result.gradients = gradients
        result.clip(step)
        return result

    def custom_step(self, step: TrainingStep, optimizers: Callable[[], Any]) -> StepResult:
        """Runs ``Task.step``, and returns the old minus the new weights as its gradient.

        The old weights are restored, so that the caller decides how to apply the change.

        `optimizers` returns a context that yields an `OptimizerSet`.
        """
        batch, count = self.read(step.batches[0])
        old = {name: parameter.value.clone() for name, parameter in self.vectors.parameters.items()}
        try:
            with optimizers() as optimizer_set, optimizer_set.hooked() as value:
                scores = self.objective.step_scores(batch, value, step.number)
        except BaseException:
            # A client that adds noise for differential privacy counts a failed step as zero and
            # continues, so undo the step's changes to the weights.
            self.vectors.absorb()
            for name, parameter in self.vectors.parameters.items():
                parameter.restore(old[name])
            raise
        self.check()
        self.vectors.absorb()
        changes: Gradients = {}
        for name, parameter in self.vectors.parameters.items():
            changes[name] = old[name] - parameter.value
            parameter.restore(old.pop(name))
        result = StepResult([(scores, count)], changes)
        result.clip(step)
        return result

    def _backward(self, loss: torch.Tensor, count: float) -> Gradients:
        if not loss.requires_grad:
            raise TaskError("the loss has no gradient; is it detached from the model?")
        if self.uses_float16:
            gradients = loss_scaling.scaled_backward(loss, self.objective.model, self.vectors)
        else:
            loss.backward()
            gradients = self.vectors.take_gradients()
        self.check()
        self.vectors.absorb()
        for gradient in _present(gradients) if count == 0 else ():  # a mean of no terms is 0 / 0
            gradient.nan_to_num_(0, 0, 0)
        return gradients


class Session:
    """Takes consecutive local steps for one node, whose model stays in this executor meanwhile.

    Without `optimizers`, the runtime applies a built-in one to the shared vectors after each step.
    """

    def __init__(
        self, trainer: Trainer, optimizers: Sequence[SharedOptimizer], start: SessionStart
    ) -> None:
        self.trainer, self.optimizers, self._vectors = trainer, optimizers, trainer.vectors
        self._mu, self._gradient_offset = start.mu, start.gradient
        #: FedProx's proximal center and SCAFFOLD's correction, by parameter; empty if unused.
        self._center, self._drift = self._split(start.center), self._split(start.drift)
        #: The values of the parameters that ``model.tensors`` freezes, from the first step.
        self._frozen: dict[str, torch.Tensor] = {}

    def step(self, step: TrainingStep, is_last: bool) -> StepReport:
        """Takes one local step. `is_last` says that it ends the session."""
        vectors, rates = self._vectors, step.rates
        has_custom_step = self.trainer.objective.task.step is not None
        # Start from the state that the model would have if it had just come from its node.
        self.reload()
        self._restore_frozen([vectors.names[index] for index in step.frozen])
        if not has_custom_step:
            vectors.clear_gradients()
        vectors.buffers.round()
        vectors.begin_step()
        if has_custom_step and rates is not None:
            result = self.trainer.custom_step(step, lambda: self.optimizers[0].scheduled(rates))
        else:
            result = self.trainer.gradient(step)
        report = result.report(vectors)
        # The node keeps the last gradient. Store it now, because the update may modify it.
        if is_last and self.optimizers:
            vectors.store_gradients(result.gradients, vectors.place(self._gradient_offset))
        if has_custom_step:
            self._subtract(zip(result.gradients, _present(result.gradients)))
        else:
            self.update(result.gradients, rates)
        self.correct_drift(rates)
        return report

    def correct_drift(self, rates: StepRates | None) -> None:
        """Applies SCAFFOLD's correction after a step; see models/optim/step_correction.hpp."""
        if self._drift and rates is not None:
            self._subtract(
                (name, drift * rates.learning_rate) for name, drift in self._drift.items()
            )

    def update(self, gradients: Gradients, rates: StepRates | None) -> None:
        """Steps the task's optimizers.

        Without `rates`, the runtime steps a built-in optimizer instead, so this only writes the
        weights and gradients to shared memory.
        """
        parameters = self._vectors.parameters
        # Add the gradient of the proximal term, mu * (weights - center), as in FedProx.
        for name, center in self._center.items():
            pull, gradient = (parameters[name].value - center).mul_(self._mu), gradients[name]
            if gradient is not None or pull.any():
                gradients[name] = pull.add_(0 if gradient is None else gradient)
        if rates is None:
            self._vectors.hand_over(gradients, self._gradient_offset)
            return
        for optimizer in self.optimizers:
            optimizer.step(gradients, rates)
            if not optimizer.is_stock:
                self.trainer.check()

    def update_flat(
        self, weights: torch.Tensor, gradient: torch.Tensor, rates: StepRates | None
    ) -> bool:
        """Like `update` and `correct_drift`, by `SharedOptimizer.step_flat`."""
        is_plain = len(self.optimizers) == 1 and not (self._center or self._drift)
        return (
            is_plain
            and rates is not None
            and self.optimizers[0].step_flat(weights, gradient, rates)
        )

    def reload(self) -> None:
        """Reloads the weights if the optimizer is built in, since the runtime has updated them."""
        if not self.optimizers:
            self._vectors.take_back()

    def _restore_frozen(self, names: Sequence[str]) -> None:
        """Undoes a forward pass's writes to frozen parameters, which a node would discard too."""
        for name in names:
            parameter = self._vectors.parameters[name]
            if name not in self._frozen:
                self._frozen[name] = parameter.value.clone()
            else:
                parameter.value.copy_(self._frozen[name])
                parameter.commit()

    def _subtract(self, changes: Iterable[tuple[str, torch.Tensor]]) -> None:
        for name, change in changes:
            self._vectors.parameters[name].value.sub_(change)
            self._vectors.parameters[name].commit()

    def _split(self, place: Place | None) -> dict[str, torch.Tensor]:
        """Splits a vector into one tensor per shared (not personal) parameter, on its device."""
        if place is None:
            return {}
        values = {name: self._vectors.parameters[name].value for name in self.optimizers[0].names}
        parts = self._vectors.input(place).split([value.numel() for value in values.values()])
        return {
            name: part.view(value.shape).to(value.device)
            for (name, value), part in zip(values.items(), parts)
        }


def _present(gradients: Gradients) -> list[torch.Tensor]:
    return [gradient for gradient in gradients.values() if gradient is not None]


def _mix(mean: Gradients, added: Gradients, fraction: float) -> Gradients:
    """Updates a running mean in place."""
    for gradient in _present(mean):
        gradient.mul_(1 - fraction)
    for name, term in added.items():
        if term is not None:
            current = mean[name]
            mean[name] = (
                term.mul_(fraction) if current is None else current.add_(term, alpha=fraction)
            )
    return mean
