"""Creates, checks and describes a task's torch.optim optimizers, and tabulates their schedules.

shared_optimizers.py steps them with the state of a node.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import json
import sys
from collections.abc import Iterator, Mapping
from typing import Any

import torch

from ...task import Task
from ..errors import TaskError
from ..model.guards import is_declared_cache, watch_task
from ..names import with_plain_names
from ..transport.task_wire import OptimizerDescription, ScheduleTable
from ..user_code.hidden_state import ChangeWatch
from .hooks import Hook, ModelHooks
from .optimizer_state import OptimizerState, nested_optimizers, parameter_groups
from .schedulers import plain_value, required_arguments, tabulate

#: The fields of `Task` that create optimizers.
OPTIMIZER_FIELDS = ("optimizer", "outer_optimizer")
_ELEMENTWISE = (
    "Adadelta",
    "Adagrad",
    "Adam",
    "AdamW",
    "Adamax",
    "NAdam",
    "RAdam",
    "RMSprop",
    "SGD",
)


class OptimizerSet:
    """One result of ``Task.optimizer``: an optimizer, or a list, tuple or dictionary of them."""

    def __init__(
        self,
        value: Any,
        parameters: Mapping[str, torch.Tensor],
        classes: dict[str, type],
        keeps_gradients: bool,
        hooks: list[Hook],
    ) -> None:
        """`value` is that result, and `hooks` are those that the call has registered on the model.

        `OptimizerState` describes the other arguments.
        """
        self.value, self.hooks = value, hooks
        if isinstance(value, Mapping):
            value = list(value.values())
        self.members = list(value) if isinstance(value, (list, tuple)) else [value]
        #: The members and the optimizers that they wrap.
        self.nested = nested_optimizers(self.members)
        self.groups = parameter_groups(self.nested)
        sparse = [member for member in self.nested if isinstance(member, torch.optim.SparseAdam)]
        self._sparse_groups = parameter_groups(sparse)
        self.state = OptimizerState(self.nested, parameters, classes, keeps_gradients)
        self._constants: dict[int, Any] = {}

    @contextlib.contextmanager
    def hooked(self) -> Iterator[Any]:
        """Yields `value` for ``Task.step``. Only meanwhile does the model have the `hooks`."""
        for table, key, hook in self.hooks:
            table[key] = hook
        try:
            yield self.value
        finally:
            for table, key, _ in self.hooks:
                table.pop(key, None)

    def parameters(self) -> list[torch.Tensor]:
        return [parameter for group in self.groups for parameter in group["params"]]

    def note_constants(self) -> list[tuple[str, Any]]:
        """Lists the entries that the state leaves out, and keeps them for `replaced_entries`."""
        result = self.state.constants()
        self._constants = {id(value): value for _, value in result}
        return result

    def replaced_entries(self) -> Iterator[str]:
        """Names the parameter groups and unsaved attributes that are not the first ones anymore."""
        if list(map(id, parameter_groups(self.nested))) != list(map(id, self.groups)):
            yield "param_groups"
        yield from (key for key, value in self.state.unsaved if id(value) not in self._constants)

    def is_stock(self) -> bool:
        """Whether a step runs only PyTorch's own code, without hooks or replaced methods."""
        module = sys.modules[torch.optim.Optimizer.__module__]
        hooks = module._global_optimizer_pre_hooks, module._global_optimizer_post_hooks
        return not any(hooks) and all(
            type(optimizer).__module__.startswith("torch.optim")
            and "step" not in vars(optimizer)
            and not optimizer._optimizer_step_pre_hooks
            and not optimizer._optimizer_step_post_hooks
            for optimizer in self.nested
        )

    def step(self, is_stock: bool = False) -> None:
        """Applies all optimizers to the dense gradients in ``grad``.

        PyTorch wraps each ``step`` to run hooks and to label it for the profiler, which is slow
        next to the update of a small model. With `is_stock` there are no hooks, so this skips it.
        """
        for group in self._sparse_groups:
            for parameter in group["params"]:
                if parameter.grad is not None:
                    parameter.grad = parameter.grad.to_sparse(1)  # the rows that were looked up
        for optimizer in self.members:
            step: Any = type(optimizer).step
            if is_stock and _is_hook_wrapper(step):
                step.__wrapped__(optimizer)
            else:
                optimizer.step()


@functools.cache
def _is_hook_wrapper(step: Any) -> bool:
    """Whether `step` is the wrapper with which PyTorch runs an optimizer's hooks.

    Other wrappers inherit its attribute "hooked", so this also checks the source file.
    """
    module = torch.optim.Optimizer.__init__.__code__.co_filename
    return hasattr(step, "hooked") and inspect.isfunction(step) and inspect.getfile(step) == module


class TaskOptimizer:
    """``Task.optimizer`` or ``Task.outer_optimizer``, with its scheduler.

    This class checks and describes the user's optimizer, and creates instances of it.
    """

    def __init__(self, task: Task, field: str, model: torch.nn.Module) -> None:
        self.field = field
        self.parameters = with_plain_names(model.named_parameters())
        self.trainable = [tensor for tensor in self.parameters.values() if tensor.requires_grad]
        self._task, self._model, self._hooks = task, model, ModelHooks(model)
        self._make = getattr(task, field)
        self._scheduler_field = field.replace("optimizer", "scheduler")
        self._make_scheduler = getattr(task, self._scheduler_field)
        self._interval = task.scheduler_interval
        # An outer scheduler steps after each outer step, even if the inner one steps per epoch.
        if field != "optimizer" and self._interval == "epoch":
            self._interval = "step"
        #: Whether ``Task.step`` calls the optimizers.
        self.has_custom_step = field == "optimizer" and task.step is not None
        self._classes: dict[str, type] = {}
        #: An instance that is never stepped, for checks and descriptions.
        with self._hooks.refusing_accumulator_hooks(f"Task.{field}"):
            self._unused = self.create()
        self._check(self._unused)
        self.is_stock = self._unused.is_stock()
        #: Whether its results do not depend on where in memory the parameters are.
        self.is_elementwise = self.is_stock and all(
            type(member).__name__ in _ELEMENTWISE for member in self._unused.nested
        )
        #: The index of the parameter group whose learning rate protocols and logs see.
        self.reference_group = self._reference(self._unused)[0]

    def create(self) -> OptimizerSet:
        """Returns new optimizers for the model's current weights."""
        # The last step may have frozen parameters, which the task would then leave out.
        paused = [tensor.requires_grad_() for tensor in self.trainable if not tensor.requires_grad]
        # This is called many times, and the hooks of a discarded optimizer must not stay active.
        with self._hooks.collecting() as hooks:
            value = self._make(self._model)
        for parameter in paused:
            parameter.requires_grad_(False)
        return OptimizerSet(value, self.parameters, self._classes, self.has_custom_step, hooks)

    def watch(self, optimizers: OptimizerSet) -> ChangeWatch | None:
        """Watches what a node does not keep of optimizers, if the user's code could change it."""
        if self.is_stock and not self.has_custom_step:
            return None
        roots = optimizers.note_constants() + [("hook", hook) for _, _, hook in optimizers.hooks]
        named = [(f"{self.field}.{name}", value) for name, value in roots]
        return watch_task(self._task, self._model, roots=named)

    def unkept_change(self, optimizers: OptimizerSet) -> str | None:
        """After `watch` and ``state.save``, names an unsaved entry that a step has replaced."""
        paths = (f"{self.field}.{name}" for name in optimizers.replaced_entries())
        return next((path for path in paths if not is_declared_cache(self._task, path)), None)

    def describe(
        self, state_vectors: float, state_names: list[str], couples_tensors: bool
    ) -> OptimizerDescription:
        """Describes the optimizer for the runtime, with the findings of `OptimizerDryRun`.

        Args:
            state_vectors: The size of the state in multiples of the weights; about 2 for Adam.
            state_names: The entries of the state with one value per weight, such as "exp_avg".
            couples_tensors: Whether one tensor's update depends on the gradient of another.
        """
        sgd_momenta = [
            float(group.get("momentum", 0))
            for member in self._unused.members
            if isinstance(member, torch.optim.SGD)
            for group in member.param_groups
        ]
        return OptimizerDescription(
            name=" and ".join(type(member).__name__ for member in self._unused.members),
            rate=self._reference(self._unused)[1],
            is_plain=self._is_plain(self._unused),
            sgd_momentum=max(sgd_momenta, default=0.0),
            interval=self._interval if self._make_scheduler else None,
            state_vectors=state_vectors,
            state_names=state_names,
            couples_tensors=couples_tensors,
        )

    def warnings(self) -> list[str]:
        held = set(self._unused.parameters())
        return [
            f"'{name}' requires a gradient, but is in no parameter group of Task.{self.field}, "
            "so it is not trained; add it, or freeze it with requires_grad_(False)"
            for name, parameter in self.parameters.items()
            if parameter.requires_grad and parameter not in held
        ][:1]

    def schedule(self, steps: int) -> ScheduleTable:
        """Tabulates the scheduler for `steps` steps.

        Each step has its hyperparameters, and its learning rate as a multiple of the rate that
        `describe` reports.
        """
        optimizers = self.create()
        index, base_rate = self._reference(optimizers)
        unchanged = plain_value(optimizers.groups[index].get("lr"))
        is_plain = self._is_plain(optimizers)
        rows = tabulate(self._make_scheduler, optimizers.value, steps, self._scheduler_field)
        rates = [
            next((change[2] for change in row if change[:2] == (index, "lr")), unchanged)
            for row in rows
        ]
        factors = [1.0 if rate is None else rate / base_rate for rate in rates]
        for step, factor in enumerate(factors):
            if not abs(factor) < float("inf"):
                raise TaskError(
                    f"Task.{self._scheduler_field} sets the rate {factor} in step {step}"
                )
        return ScheduleTable(
            factors=factors,
            hyperparameters=[json.dumps(row) for row in rows],
            is_plain=is_plain and all(key == "lr" for row in rows for _, key, _ in row),
        )

    def _reference(self, optimizers: OptimizerSet) -> tuple[int, float]:
        """Returns the first parameter group with a nonzero learning rate, and that rate.

        If there is none, it returns group 0 with a rate of 1, or of 0 if that group's rate is 0 and
        no scheduler could change it.
        """
        rates = [plain_value(group.get("lr")) for group in optimizers.groups]
        default = 0.0 if rates[0] == 0 and not self._make_scheduler else 1.0
        return next(((i, float(rate)) for i, rate in enumerate(rates) if rate), (0, default))

    def _is_plain(self, optimizers: OptimizerSet) -> bool:
        """Whether a step is plain SGD: exactly weights - lr * gradient."""
        group, *others = optimizers.groups
        return (
            type(optimizers.members[0]) is torch.optim.SGD
            and optimizers.is_stock()
            and not (others or self.has_custom_step or self.warnings())
            and not any(group.get(key) for key in ("momentum", "weight_decay", "maximize"))
        )

    def _check(self, optimizers: OptimizerSet) -> None:
        field = f"Task.{self.field}"
        for member in optimizers.members or [optimizers.value]:
            name = type(member).__name__
            if not isinstance(member, torch.optim.Optimizer):
                raise TaskError(f"{field} returned {name}, expected a torch.optim.Optimizer")
            if (arguments := required_arguments(member.step)) and not self.has_custom_step:
                raise TaskError(
                    f"{field}: {name}.step needs the argument '{arguments[0]}', but a protocol "
                    "passes only a gradient; use another optimizer, or call it in Task.step"
                )
            if callable(getattr(member, "eval", None)):
                raise TaskError(
                    f"{field}: {name} changes the weights for evaluation in its eval(), which is "
                    "not supported; use another optimizer"
                )
        if not set(optimizers.parameters()) <= set(self.parameters.values()):
            raise TaskError(
                f"{field} has a parameter outside Task.model, of which nodes cannot have their "
                "own copies; add it to the model"
            )
        if len(devices := sorted({str(tensor.device) for tensor in self.trainable})) > 1:
            raise TaskError(
                f"{field} needs all trained parameters on one device, but they are on "
                f"{' and '.join(devices)}; set Task.device, or use [optimizer]"
            )
        if optimizers.hooks and not self.has_custom_step:
            raise TaskError(
                f"{field} registers hooks on the model, but gradients are computed without the "
                "optimizer; register them when you build the model, or define Task.step"
            )
        watch = watch_task(self._task, self._model)
        if set(self.create().nested) & set(optimizers.nested):
            raise TaskError(f"{field} must create a new optimizer each time it is called")
        if path := watch.changed_path():
            raise TaskError(
                f"{field} changes '{path}' each time it is called, but all nodes of an executor "
                "share that; keep such values in the optimizer's state or attributes, or pass "
                f"Task(caches=['{path.partition('[')[0]}']) if it affects no result"
            )
