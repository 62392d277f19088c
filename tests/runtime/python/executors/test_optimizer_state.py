"""The state of a task's optimizers, tested without the program.

Two executors take a node's steps in turn, so any state that stays behind in an executor makes the
weights differ from those of a plain PyTorch loop.
"""

import collections
import copy
import inspect

import numpy as np
import pytest
import torch
from torch import nn, optim
from torch.nn.utils import parameters_to_vector
from torch.optim import lr_scheduler
from torch.testing import assert_close

from caps_runtime import Task
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.transport import task_wire as wire
from caps_runtime._executor.user_code import loading
from executor_client import ExecutorClient, training_batch

STEPS = 8
TOKENS = torch.tensor([[0, 1], [2, 3], [1, 4], [5, 0]])
OPTIMIZERS = [
    member
    for _, member in inspect.getmembers(optim, inspect.isclass)
    if issubclass(member, optim.Optimizer)
    and member not in (optim.Optimizer, optim.LBFGS, optim.SparseAdam)
]


class Node:
    """Plays the program's part: keeps the state, and passes it to each executor in turn."""

    def __init__(self, make_task):
        def checked_task():
            loading._check(task := make_task(), "make_task")
            return task

        self.executors = [
            ExecutorClient(checked_task, splits_optimizer=True, is_federated=True) for _ in range(2)
        ]
        self.description = self.executors[0].description
        self.weights = self.executors[0].weights.clone()
        self.steps, self.structure, self.vectors = 0, b"", {}
        self.rows = ["[]"] * STEPS
        if self.description.optimizers["optimizer"].interval:
            schedule = self.executors[0].call(wire.OptimizerSchedule("optimizer", STEPS))
            self.rows = schedule.hyperparameters

    def train(self, rate_factor=1.0):
        for step in range(STEPS):
            executor = self.executors[step % 2]
            executor.weights[:] = self.weights
            missing = executor.compute_gradient(training_batch([step % 4])).missing
            self._step(executor, wire.StepRates(step, rate_factor, 0, self.rows[step]), missing)
        return self.weights

    def _step(self, executor, rates, missing):
        places = {
            kind: executor.allocate(vector.dtype, len(vector))
            for kind, vector in self.vectors.items()
        }
        for kind, place in places.items():
            executor.heap.at(place).copy_(self.vectors[kind])
        optimizer_state = wire.OptimizerInput("optimizer", None, self.steps, self.structure, places)
        gradient = executor.gradient.clone()
        returned = executor.call(
            wire.OptimizerStep(
                executor.model.weights,
                executor.gradient_place.offset,
                optimizer_state,
                rates,
                missing,
            )
        )
        assert torch.equal(executor.gradient, gradient)
        # If the state does not fit the vectors that the request has offered, the executor asks for
        # others.
        if (needed := returned.needed_vectors) is not None:
            places = {
                kind: executor.allocate(vector.dtype, vector.numel)
                for kind, vector in needed.items()
            }
            executor.call(wire.StoreOptimizerState(places))
        self.weights = executor.weights.clone()
        self.steps, self.structure = returned.steps, returned.structure or self.structure
        self.vectors = {kind: executor.heap.at(place).clone() for kind, place in places.items()}


class Experts(nn.Module):
    """Only some samples give `rare` a gradient, so its state starts late and then pauses."""

    def __init__(self, sparse=False):
        super().__init__()
        torch.manual_seed(0)
        self.embedding = nn.Embedding(6, 4, sparse=sparse)
        self.rare, self.head = nn.Linear(4, 4, bias=False), nn.Linear(4, 2, bias=False)

    def forward(self, tokens):
        x = self.embedding(tokens)
        return self.head(self.rare(x) if tokens[0, 0] == 1 else x)


def loss(model, batch):
    return (model(batch) - 1).square().mean()


def node(optimizer, scheduler=None, model=Experts, **fields):
    return Node(
        lambda: Task(
            model(), list(TOKENS), loss=loss, optimizer=optimizer, scheduler=scheduler, **fields
        )
    )


def plain_loop(make_optimizer, make_scheduler=None, model=Experts):
    model = model()
    made = make_optimizer(model)
    scheduler = make_scheduler and make_scheduler(made, STEPS)
    for step in range(STEPS):
        model.zero_grad(set_to_none=True)
        loss(model, TOKENS[step % 4][None]).backward()
        for optimizer in made if isinstance(made, tuple) else [made]:
            optimizer.step()
        if scheduler and step + 1 < STEPS:
            scheduler.step()
    return parameters_to_vector(model.parameters()).detach().float()


def assert_matches_plain_loop(*recipe, **model):
    assert_close(node(*recipe, **model).train(), plain_loop(*recipe, **model), atol=1e-7, rtol=0)


def groups(model):
    rest = [model.rare.weight, model.head.weight]
    return [{"params": model.embedding.parameters(), "lr": 0.003}, {"params": rest}]


def adamw(model):
    return optim.AdamW(groups(model), lr=0.02)


@pytest.mark.parametrize("kind", OPTIMIZERS)
def test_each_optimizer_of_torch(kind):
    accepted = inspect.signature(kind).parameters
    options = {"momentum": 0.9, "weight_decay": 0.1, "amsgrad": True, "centered": True}
    options = {key: value for key, value in options.items() if key in accepted}
    assert_matches_plain_loop(lambda model: kind(groups(model), lr=0.02, **options))


def test_sparse_adam_next_to_a_dense_optimizer():
    def make(model):
        dense = [model.rare.weight, model.head.weight]
        return optim.SparseAdam(list(model.embedding.parameters()), 0.1), optim.Adam(dense, 0.1)

    assert_matches_plain_loop(make, model=lambda: Experts(sparse=True))


def test_bfloat16_parameters_have_master_weights():
    model, master = Experts().bfloat16(), Experts().bfloat16().float()
    optimizer = adamw(master)
    for step in range(STEPS):
        model.load_state_dict(master.state_dict())
        model.zero_grad(set_to_none=True)
        loss(model, TOKENS[step % 4][None]).backward()
        for exact, rounded in zip(master.parameters(), model.parameters()):
            exact.grad = None if rounded.grad is None else rounded.grad.float()
        optimizer.step()
    found = node(adamw, model=lambda: Experts().bfloat16()).train()
    assert_close(found, parameters_to_vector(master.parameters()).detach(), atol=1e-7, rtol=0)


def test_float16_parameters_step_in_float32():
    trained = node(adamw, model=lambda: Experts().half()).train()
    assert_close(trained, plain_loop(adamw), atol=2e-3, rtol=0)
    assert not torch.equal(trained, trained.half().float())


SCHEDULERS = {
    "one_cycle": lambda optimizer, steps: lr_scheduler.OneCycleLR(
        optimizer, [0.01, 0.1], total_steps=steps
    ),
    "lambdas": lambda optimizer, steps: lr_scheduler.LambdaLR(
        optimizer, [lambda t: t / steps, lambda t: t % 2]
    ),
    "sequential": lambda optimizer, steps: lr_scheduler.SequentialLR(
        optimizer,
        [
            lr_scheduler.LinearLR(optimizer, 0.1, 1, 3),
            lr_scheduler.CosineAnnealingLR(optimizer, steps - 3),
        ],
        [3],
    ),
    "restarts": lambda optimizer, _: lr_scheduler.CosineAnnealingWarmRestarts(optimizer, 3),
}


@pytest.mark.parametrize("name", SCHEDULERS)
def test_schedulers(name):
    assert_matches_plain_loop(adamw, SCHEDULERS[name])


def test_a_rate_factor_scales_all_groups_without_compounding():
    def halved(optimizer, _):
        return lr_scheduler.LambdaLR(optimizer, lambda _: 0.5)

    assert_close(node(adamw).train(rate_factor=0.5), plain_loop(adamw, halved), atol=1e-7, rtol=0)


class StepsThroughViews(optim.Optimizer):
    """Keeps views of the weights in its state, which always show the current values."""

    def __init__(self, model):
        super().__init__(model.parameters(), {"lr": 0.1})

    def step(self):
        for weight in self.param_groups[0]["params"]:
            state = self.state[weight]
            if not state:
                state.update(all=weight.data, column=weight.data[1:, 1])
            if weight.grad is not None:
                state["all"].sub_(0.1 * weight.grad)
                state["column"].mul_(0.9)


def test_a_view_of_a_parameter_in_the_state_follows_the_weights():
    assert_matches_plain_loop(lambda model: StepsThroughViews(model))


class Average:
    def __init__(self):
        self.window = collections.deque(maxlen=3)


class Quirky(optim.Optimizer):
    """Keeps state in attributes, groups, objects and a wrapped optimizer, and draws noise."""

    def __init__(self, parameters):
        super().__init__(parameters, {"lr": 0.05, "shape": torch.tanh})
        self.inner = optim.Adam(self.param_groups[0]["params"], 0.01)
        self.generator = torch.Generator().manual_seed(3)
        self.anchors = {
            id(parameter): parameter.detach().clone()
            for parameter in self.param_groups[0]["params"]
        }

    @torch.no_grad()
    def step(self, closure=None):
        self.inner.step()
        self.count = getattr(self, "count", np.float64(0)) + 1
        (group,) = self.param_groups
        group["lr"] *= 0.9
        for parameter in (weight for weight in group["params"] if weight.grad is not None):
            state = self.state[parameter]
            state["before"], state["last"] = state.get("last", parameter.grad), parameter.grad
            window = state.setdefault("average", Average()).window
            window.append(group["shape"](state["before"].t().contiguous().t()))
            noise = torch.randn(parameter.shape, generator=self.generator) / self.count
            parameter -= group["lr"] * (
                sum(window) + noise + parameter - self.anchors[id(parameter)]
            )


def test_state_outside_of_state():
    assert_matches_plain_loop(lambda model: Quirky(model.parameters()))


class Noisy(optim.SGD):
    def step(self):
        for parameter in self.param_groups[0]["params"]:
            parameter.data += torch.randn_like(parameter)


def test_global_random_numbers_are_reproducible_and_differ_between_steps():
    first, second = (node(lambda model: Noisy(model.parameters(), 1)) for _ in range(2))
    start = first.weights
    second.executors.reverse()
    assert torch.equal(first.train(), second.train())
    # Independent noise adds up to a deviation of sqrt(STEPS), and repeated noise to STEPS.
    assert (first.weights - start).std() < 0.6 * STEPS


class Normalized(optim.SGD):
    def step(self):
        nn.utils.clip_grad_norm_(self.param_groups[0]["params"], 0.1)
        super().step()


@pytest.mark.parametrize("by_hook", [False, True])
@pytest.mark.parametrize(
    ("clip", "couples"),
    [
        (lambda model: nn.utils.clip_grad_norm_(model.parameters(), 1e4), True),
        (lambda model: nn.utils.clip_grad_norm_(list(model.parameters())[-2:], 1), True),
        (lambda model: nn.utils.clip_grad_value_(model.parameters(), 1), False),
    ],
    ids=["high threshold", "two tensors", "by value"],
)
def test_clipping_that_is_added_to_a_stock_optimizer(clip, couples, by_hook):
    def make(model):
        def hook(*_):
            clip(model)

        optimizer = optim.SGD(model.parameters(), 0.1)
        step = optimizer.step
        if by_hook:
            optimizer.register_step_pre_hook(hook)
        else:
            optimizer.step = lambda: hook() or step()
        return optimizer

    description = node(make).description.optimizers["optimizer"]
    assert (description.couples_tensors, description.is_plain) == (couples, False)


def test_the_description():
    def describe(make):
        return node(make).description.optimizers["optimizer"]

    adam = describe(adamw)
    assert (adam.name, adam.rate, adam.is_plain) == ("AdamW", 0.003, False)
    assert adam.state_vectors == pytest.approx(2, abs=0.1)
    assert describe(lambda model: optim.SGD(model.parameters(), 0.1)).is_plain
    assert describe(lambda model: Normalized(model.parameters(), 0.1)).couples_tensors
    assert not describe(lambda model: Noisy(model.parameters(), 0.1)).couples_tensors
    (warning,) = node(lambda model: optim.Adam(model.head.parameters())).description.warnings
    assert "'embedding.weight' requires a gradient, but is in no parameter group" in warning


class Secretive(optim.SGD):
    def __init__(self, parameters):
        super().__init__(parameters, 0.1)
        self.rates = iter([0.1, 0.2, 0.3] * STEPS)

    def step(self):
        self.param_groups[0]["lr"] = next(self.rates)
        super().step()


class ScheduleFree(optim.SGD):
    def eval(self):
        pass


def cached(model):
    return vars(model).setdefault("optimizer", adamw(model))


@pytest.mark.parametrize(
    ("optimizer", "scheduler", "message"),
    [
        (
            lambda model: optim.LBFGS(model.parameters()),
            None,
            "LBFGS.step needs the argument 'closure'",
        ),
        (
            adamw,
            lambda optimizer, _: lr_scheduler.ReduceLROnPlateau(optimizer),
            "needs the argument 'metrics'",
        ),
        (lambda model: Secretive(model.parameters()), None, "state that cannot be kept per node"),
        (
            lambda model: ScheduleFree(model.parameters(), 1),
            None,
            "changes the weights for evaluation",
        ),
        (lambda model: adamw(copy.deepcopy(model)), None, "a parameter outside Task.model"),
        (cached, None, "must create a new optimizer"),
        (lambda _: None, None, "returned NoneType, expected a torch.optim.Optimizer"),
        (optim.Adam, None, "is the class Adam, expected a function"),
        (adamw(Experts()), None, "is AdamW, expected a function"),
        (None, SCHEDULERS["restarts"], "Task.scheduler needs Task.optimizer"),
        (adamw, lambda optimizer, _: optimizer, "expected a learning rate scheduler"),
        (adamw, lambda *_: lr_scheduler.StepLR(adamw(Experts()), 1), "the optimizer that it gets"),
    ],
)
def test_refusals(optimizer, scheduler, message):
    with pytest.raises(TaskError, match=message):
        node(optimizer, scheduler)


def test_restored_state_creates_no_objects_of_other_classes():
    trained = node(lambda model: Quirky(model.parameters()))
    trained.train()
    trained.structure = trained.structure.replace(b'"Average"', b'"subprocess.Popen"')
    with pytest.raises(TaskError, match=r"contains a subprocess\.Popen"):
        trained.train()


@pytest.mark.parametrize("kind", [optim.SGD, optim.Adam])
@pytest.mark.parametrize("clears_first", [False, True])
@pytest.mark.parametrize(("period", "phase"), [(1, 0), (2, 0), (2, 1), (3, 2), (8, 0), (8, 7)])
def test_accumulation_in_a_custom_step_is_found(kind, clears_first, period, phase):
    def custom_step(model, batch, optimizer, step):
        if clears_first and (step - 1) % period == phase:
            optimizer.zero_grad()
        (loss := model(batch).square().mean()).backward()
        if step % period == phase:
            optimizer.step()
            if not clears_first:
                optimizer.zero_grad()
        return loss

    def make_task():
        # Nothing clears the gradients of the first layer, but nothing uses them either.
        model = nn.Sequential(nn.Embedding(6, 4), nn.Linear(4, 2))
        return Task(
            model, TOKENS, step=custom_step, optimizer=lambda net: kind(net[1].parameters(), 0.1)
        )

    warnings = Node(make_task).description.warnings
    assert any("accumulates gradients" in warning for warning in warnings) == (period > 1)
