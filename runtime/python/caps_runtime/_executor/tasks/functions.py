"""Runs the functions of ``node.compute`` in an executor of the task.

With ``node.compute``, a Python protocol runs one of its methods on a node's PyTorch module, as for
its own loss. Only the task's executor has that module, so it loads the protocol's class too.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import torch

from ...local_model import LocalModel, LocalOptimizer
from ..devices import Scalar
from ..errors import ProtocolError, TaskError
from ..model.objective import Scores, checked_metrics, describe_value
from ..protocols.declarations import load_protocol
from ..protocols.node_link import as_tensor
from ..protocols.protocol_executor import ProtocolInstance
from ..steps.training import Session, StepResult
from ..transport.codec import decode
from ..transport.protocol_wire import COST_FIELD, PASS_FIELD, FunctionLocator
from ..transport.task_wire import Compute, FunctionValues, UpdateNeeded
from ..user_code.generators import Generators
from ..user_code.reproducibility import seed_generators
from ..user_code.sources import SOURCES
from .interception import ForwardFlags, around_backward
from .passes import Pass, Repetition, pass_id, read_pass_id


class FunctionCall:
    """One call of a ``node.compute`` function, which gets the node's model as a `LocalModel`."""

    def __init__(
        self, session: Session, request: Compute, ask_runtime: Callable[[UpdateNeeded], None]
    ) -> None:
        """`ask_runtime` sends its argument in place of the reply, and waits for the answer."""
        self._session, self._request, self._ask_runtime = session, request, ask_runtime
        self._step = dataclasses.replace(request.step, measures_norm=True)
        self._trainer = session.trainer
        #: The norm of the gradient in the last optimizer step; None before the first.
        self._norm: Scalar | None = None
        self._flags = ForwardFlags(self._trainer.vectors.buffers.attributes)
        self._repetition: Repetition | None = None
        #: Since the last optimizer step.
        self._has_run_backward = False

    def run(self, generators: Generators) -> FunctionValues:
        """Returns the reply, except for its optimizer states. `generators` are the task's."""
        request, arguments = self._request, dict(self._request.arguments)
        returns_cost = arguments.pop(COST_FIELD, None) is not None
        repeated = arguments.pop(PASS_FIELD, None)
        seed, batches = request.seed, self._step.batches
        if earlier := None if repeated is None else read_pass_id(repeated, request.node):
            seed, batches = earlier.seed, list(earlier.batches)
        instance, function, takes_values = _find(request.locator)
        objective, vectors = self._trainer.objective, self._trainer.vectors
        has_own_batch = batches and not objective.task.aligned
        instance.generators.seed(batches[0].seed if has_own_batch else seed)
        generators.seed(seed)
        drawn = [self._trainer.read(batch) for batch in batches]
        local = LocalModel(
            id=request.node,
            step=self._step.number,
            model=objective.model,
            optimizer=LocalOptimizer(self._update, self._clear, request.learning_rate),
            loss=functools.partial(self._flags.call, objective.loss),
            batches=[batch for batch, _ in drawn],
            device=objective.device,
            task=objective.task,
            _pass_id=lambda: (
                pass_id(request.node, seed, batches, vectors.stored_buffers())
                if repeated is None
                else repeated.clone()
            ),
        )
        values = {
            name: tensor.to(local.device) if tensor.dim() else tensor.item()
            for name, tensor in arguments.items()
        }
        self._clear()
        # Without a batch, only its random numbers make a call a pass that same_batch may mean.
        watched = [] if batches or repeated is not None else [generators, instance.generators]
        positions = [source.positions() for source in watched]
        with self._as_in_a_plain_loop(earlier):
            returned = function(local, values) if takes_values else function(local)
        instance.check_unchanged()
        self._trainer.check()
        is_random = positions != [source.positions() for source in watched]
        own_id = {PASS_FIELD: local.pass_id} if is_random else {}
        vectors.store()
        name = function.__name__
        reply = self._reply(name, returned, sum(count for _, count in drawn) if drawn else 1)
        if returns_cost:
            reply.values[COST_FIELD] = _returned_cost(name, reply.values)
        reply.values.update(own_id)
        return reply

    @contextlib.contextmanager
    def _as_in_a_plain_loop(self, earlier: Pass | None) -> Iterator[None]:
        """Surrounds the user's function, which repeats the `earlier` pass if there is one."""
        objective = self._trainer.objective
        # A function may switch modes and freeze parameters for its own passes.
        trainable = [(tensor, tensor.requires_grad) for tensor in objective.model.parameters()]
        with (
            objective.preserved_modes(),
            torch.enable_grad(),
            objective.autocast(True),
            around_backward(self._backward_pass),
        ):
            if earlier is None:
                with self._flags.watching():
                    yield
            else:
                self._repetition = Repetition(self._trainer.vectors, earlier)
                yield
                self._repetition.end()
        for tensor, requires_grad in trainable:
            tensor.requires_grad = requires_grad
        if earlier is None:
            self._flags.apply()

    @contextlib.contextmanager
    def _backward_pass(self) -> Iterator[None]:
        self._has_run_backward = True
        repeated = self._repetition.backward_pass if self._repetition else contextlib.nullcontext
        with self._trainer.objective.autocast(False), repeated():
            yield

    def _clear(self) -> None:
        self._trainer.objective.model.zero_grad(set_to_none=True)

    def _update(self) -> None:
        """Implements the ``step`` of `LocalOptimizer`."""
        trainer = self._trainer
        if trainer.objective.task.step is not None:
            raise ProtocolError("only Task.step may step its optimizers; use node.train")
        if trainer.uses_float16:
            raise ProtocolError("a function has no loss scaling for float16; use bfloat16")
        if self._repetition:
            self._repetition.end()
        trainer.vectors.absorb()
        gradients = trainer.vectors.take_gradients()
        missing = [gradient is None for gradient in gradients.values()]
        has_run_backward, self._has_run_backward = self._has_run_backward, False
        if all(missing) and has_run_backward and trainer.objective.task.parts is not None:
            return  # the node's part is frozen
        if all(missing):
            raise ProtocolError("no parameter has a gradient; call backward() before each step()")
        result = StepResult(gradients=gradients)
        result.clip(self._step)
        self._norm = result.norm
        with torch.no_grad(), trainer.objective.autocast(False):
            self._session.update(gradients, self._step.rates)
        # A built-in optimizer runs in the runtime, on the vectors that `update` has just stored.
        if not self._session.optimizers:
            self._ask_runtime(UpdateNeeded(missing))
            self._session.reload()

    def _reply(self, name: str, returned: Any, count: float) -> FunctionValues:
        if returned is not None and not isinstance(returned, Mapping):
            raise TaskError(f"{name} returned {describe_value(returned)}, expected a dict or None")
        values = {key: as_tensor(key, value) for key, value in (returned or {}).items()}
        result = StepResult(norm=0 if self._norm is None else self._norm)
        if "loss" in values:
            if values["loss"].dim() > 0:
                raise TaskError(
                    f"the 'loss' of {name} must be a number; take its mean, or rename it"
                )
            metrics = checked_metrics(
                {key: value for key, value in values.items() if key == "accuracy"}
            )
            result.scores.append((Scores(values["loss"], metrics), count))
        return FunctionValues(values, self._norm is not None, result.report(), optimizer_states=[])


def _returned_cost(name: str, values: Mapping[str, torch.Tensor]) -> torch.Tensor:
    cost = values.get("cost")
    if cost is None or cost.dim() > 0 or not 0 <= cost.item() <= 1e9:
        raise ProtocolError(f"with cost=None, {name} must return a 'cost' from 0 to 1e9 gradients")
    return cost.double()


@functools.cache
def _find(locator: bytes) -> tuple[ProtocolInstance, Callable[..., Any], bool]:
    """Returns the protocol, the method, and whether it takes values.

    `locator` is an encoded `FunctionLocator`: the protocol's file, class, options and method name.
    """
    found = decode(locator, FunctionLocator)
    instance = _instantiate(found.entry_point, tuple(found.file_digests.items()), found.options)
    function = getattr(instance.protocol, found.name)
    return instance, function, instance.handlers.takes_event(found.name)


@functools.cache
def _instantiate(
    entry_point: str, digests: tuple[tuple[str, str], ...], options: str
) -> ProtocolInstance:
    for path in [file for file, expected in digests if SOURCES.digest(file) != expected]:
        raise TaskError(f"{path} has changed since it was loaded; do not edit it during a run")
    seed_generators(0)
    return ProtocolInstance(load_protocol(entry_point)[0], json.loads(options))
