"""A task that changes something late equals a plain loop with a module per node, or is refused.

The tasks are drawn at random from the parts in tasks/late.py.
"""

import itertools
import json
import random

import pytest
import torch
from torch import nn
from torch.testing import assert_close

import caps_runtime as caps
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.transport import task_wire as wire
from executor_client import ExecutorClient, training_batch
from tasks import late

STEPS, LOCAL_STEPS = 16, 4
PROTOCOLS = ["dsgd", "allreduce_sgd", "fedavg"]


def draw(seed, protocol, names):
    """Returns the options of a task with changes among `names`."""
    stream = random.Random(seed)
    return {
        "changes": [[name, stream.randint(4, 11)] for name in names(stream)],
        "has_cache": stream.random() < 0.5,
        "optimizer": stream.choice(list(late.OPTIMIZERS)),
        "has_step": protocol != "allreduce_sgd" and stream.random() < 0.5,
    }


def mean_of(tensors):
    return torch.stack(list(tensors)).mean(0)


def set_weights(model, weights):
    with torch.no_grad():
        for parameter, value in zip(model.parameters(), weights):
            parameter.copy_(value)


def plain_loop(protocol, options):
    """Returns the final weights of each node."""
    tasks = [late.make_task(**options) for _ in range(late.NODES)]
    models = [task.model for task in tasks]
    batches = [torch.stack(late.samples_of(node)) for node in range(late.NODES)]
    columns = list(zip(*(model.parameters() for model in models)))
    for step in range(STEPS):
        if step == 0 or (protocol == "fedavg" and step % LOCAL_STEPS == 0):
            optimizers = [task.optimizer(task.model) for task in tasks]
        before = [[tensor.detach().clone() for tensor in model.parameters()] for model in models]
        mixed = list(map(mean_of, zip(*before)))
        for model, batch in zip(models, batches):
            model.zero_grad(set_to_none=True)
            late.loss(model, batch).backward()
        for column in columns if protocol == "allreduce_sgd" else ():
            if gradients := [tensor.grad for tensor in column if tensor.grad is not None]:
                for tensor in column:
                    tensor.grad = sum(gradients) / late.NODES
        for model, optimizer, old in zip(models, optimizers, before):
            # D-SGD averages before the step. Task.step has stepped by then, so its change is added.
            if protocol == "dsgd" and not options["has_step"]:
                set_weights(model, mixed)
            optimizer.step()
            if protocol == "dsgd" and options["has_step"]:
                set_weights(
                    model, [m + new - o for m, new, o in zip(mixed, model.parameters(), old)]
                )
        if protocol == "fedavg" and (step + 1) % LOCAL_STEPS == 0:
            mean = [mean_of(column).detach() for column in columns]
            for model in models:
                set_weights(model, mean)
    return [model.state_dict() for model in models]


def scenario(protocol, options, steps):
    lines = [
        f"nodes.count = {late.NODES}",
        "task.python = 'late.py:make_task'",
        *(f"task.options.{key} = {json.dumps(value)}" for key, value in options.items()),
        f"protocol.name = '{protocol}'",
        "training.batch_size = 1",
        "recording.snapshot_every = 2",
    ]
    if protocol == "fedavg":
        lines.append(f"protocol.local_steps = {LOCAL_STEPS}")
    return "\n".join([*lines, length(protocol, steps)])


def length(protocol, steps):
    return (
        f"training.rounds={steps // LOCAL_STEPS}"
        if protocol == "fedavg"
        else f"training.steps={steps}"
    )


def results(sandbox, protocol, out):
    nodes = [None] * late.NODES if protocol == "fedavg" else range(late.NODES)
    return [caps.load(sandbox.path / out).state_dict(node) for node in nodes]


@pytest.mark.parametrize("seed", range(8))
@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.matrix(25)
def test_flags_and_numbers_belong_to_the_node(sandbox, protocol, seed):
    options = draw(f"{protocol}{seed}", protocol, lambda stream: stream.sample(list(late.KEPT), 4))
    (sandbox.path / "whole.toml").write_text(scenario(protocol, options, STEPS))
    (sandbox.path / "part.toml").write_text(scenario(protocol, options, STEPS - LOCAL_STEPS))
    sandbox.command("--scenario=whole.toml", "--out=one", "--threads=1")
    assert_close(results(sandbox, protocol, "one"), plain_loop(protocol, options))
    sandbox.command("--scenario=part.toml", "--out=two", "--threads=2")
    longer = f"--set={length(protocol, STEPS)}"
    assert "snapshot" in sandbox.command("resume", "two", longer, "--threads=2", "--trust")
    one, two = (results(sandbox, protocol, out) for out in ("one", "two"))
    assert_close(two, one, rtol=0, atol=0)


@pytest.mark.parametrize("executors", [1, 2])
@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("name", late.SHARED)
@pytest.mark.matrix(7)
def test_any_other_change_stops_the_run_with_a_remedy(sandbox, name, protocol, executors):
    options = draw(name + protocol, protocol, lambda stream: [name, stream.choice(list(late.KEPT))])
    (sandbox.path / "s.toml").write_text(scenario(protocol, options, STEPS))
    output = sandbox.command("--scenario=s.toml", "--out=out", f"--threads={executors}", code=1)
    remedies = ["pass Task(state=[", "pass Task(caches=[", "register it when you build the model"]
    assert any(remedy in " ".join(output.split()) for remedy in remedies), output


def run_steps(task, steps):
    """Trains one node, and returns its weights."""
    settings = {"nodes.count": 1, "training.steps": steps, "optimizer.lr": 0.001}
    if task.optimizer:
        del settings["optimizer.lr"]
    return caps.run({}, task, settings, out="out", threads=1, quiet=True).state_dict()["w"]


@pytest.fixture
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def one_parameter(*values, dtype=torch.float32):
    return nn.ParameterDict({"w": nn.Parameter(torch.tensor(values, dtype=dtype))})


def test_a_clamp_keeps_the_other_master_weights(in_folder):
    def loss(model, _):
        model.w.data.clamp_(max=2)
        return (model.w[0] - 20 * model.w[1]).float()

    weights = run_steps(
        caps.Task(one_parameter(1, 2, dtype=torch.bfloat16), [0, 1], loss=loss), 200
    )
    assert weights[0] == torch.tensor(0.8).bfloat16()


def test_only_the_optimizer_in_use_has_its_hooks(in_folder):
    def make_optimizer(model):
        optimizer = torch.optim.SGD(model.parameters(), lr=1, momentum=0.5)
        model.w.register_hook(lambda gradient: gradient * optimizer.param_groups[0]["lr"] / 2)
        return optimizer

    def step(model, _, optimizer):
        optimizer.zero_grad()
        (loss := model.w.sum()).backward()
        optimizer.step()
        return loss

    def make_scheduler(optimizer, _):
        return torch.optim.lr_scheduler.StepLR(optimizer, 2, gamma=0.5)

    model = one_parameter(0)
    scheduler = make_scheduler(optimizer := make_optimizer(model), 10)
    for _ in range(10):
        step(model, None, optimizer)
        scheduler.step()
    task = caps.Task(
        one_parameter(0), [0, 1], step=step, optimizer=make_optimizer, scheduler=make_scheduler
    )
    assert_close(run_steps(task, 10), model.w.detach())


def tag_parameter(model):
    model.w.curvature = torch.zeros(1)
    return torch.optim.SGD(model.parameters(), 1)


def hook_gradient(model):
    model.w.register_hook(torch.sign)
    return torch.optim.SGD(model.parameters(), 1)


def hook_accumulator(model):
    optimizer = torch.optim.SGD(model.parameters(), 1)
    optimizer.accumulator = model.w.expand_as(model.w).grad_fn.next_functions[0][0]
    optimizer.accumulator.register_hook(lambda *_: optimizer.step())
    return optimizer


@pytest.mark.parametrize(
    ("optimizer", "message"),
    [
        (tag_parameter, "changes 'w.__dict__.*curvature"),
        (hook_gradient, "or define Task.step"),
        (hook_accumulator, "register_post_accumulate_grad_hook"),
    ],
)
def test_an_optimizer_that_changes_the_model_is_refused(optimizer, message):
    task = caps.Task(
        one_parameter(0), [0], loss=lambda model, _: model.w.sum(), optimizer=optimizer
    )
    with pytest.raises(TaskError, match=message):
        ExecutorClient(lambda: task)


class Layer(nn.Linear):
    """Scales its output by `function`, which may keep something in the attribute `kept`."""

    def __init__(self, function):
        super().__init__(1, 1)
        self.function, self.kept, self.calls = function, None, 0

    def forward(self, x):
        self.calls += 1
        return (super().forward(x) * self.function(self, x)).sum()


def client_of(model):
    data = torch.arange(1.0, 9.0).view(8, 1)
    return ExecutorClient(lambda: caps.Task(model, data, loss=lambda model, batch: model(batch)))


class Slotted:
    __slots__ = ("gain",)


class Table(dict):
    pass


class Renamed(Layer):
    pass


def countdown():
    yield from range(100)


@pytest.mark.parametrize(
    ("value", "change"),
    [
        (None, lambda self: setattr(self, "kept", nn.Identity())),
        (None, lambda self: setattr(self, "__class__", Renamed)),
        (countdown(), lambda self: next(self.kept)),
        (iter([1, 2]), lambda self: next(self.kept)),
        (itertools.cycle([1, 2]), lambda self: next(self.kept)),
        (Slotted(), lambda self: setattr(self.kept, "gain", 2)),
        (Table(), lambda self: setattr(self.kept, "gain", 2)),
        ([1] * 100, lambda self: self.kept.__setitem__(90, 2)),
        (bytearray(4), lambda self: self.kept.__setitem__(2, 1)),
        (torch.ones(30, 30), lambda self: self.kept.data[0, 7].zero_()),
    ],
)
def test_a_late_change_of_any_kind_of_value_is_refused(value, change):
    def scale(self, _):
        if self.calls == 6:
            change(self)
        return 1

    model = Layer(scale)
    model.kept = value
    client = client_of(model)
    for _ in range(5):
        client.compute_gradient(training_batch([0]))
    with pytest.raises(TaskError, match="pass Task"):
        client.compute_gradient(training_batch([0]))


def test_a_hook_must_not_be_exchanged_for_another():
    def scale(self, _):
        if self.calls == 6:
            handle.remove()
            self.weight.register_hook(torch.neg)
        return 1

    model = Layer(scale)
    handle = model.weight.register_hook(torch.clone)
    client = client_of(model)
    for _ in range(5):
        client.compute_gradient(training_batch([0]))
    with pytest.raises(TaskError, match="a hook of a parameter"):
        client.compute_gradient(training_batch([0]))


@pytest.mark.parametrize(
    "change",
    [
        lambda optimizer: optimizer.load_state_dict(optimizer.state_dict()),
        lambda optimizer: optimizer.param_groups[0]["params"].pop(),
        lambda optimizer: setattr(optimizer, "seen", {1}),
    ],
)
def test_a_step_must_not_rebuild_its_optimizer(in_folder, change):
    def step(model, _, optimizer, step):
        (loss := model.w.sum()).backward()
        optimizer.step()
        if step == 6:
            change(optimizer)
        return loss

    task = caps.Task(one_parameter(0), [0, 1], step=step, optimizer=late.OPTIMIZERS["momentum"])
    with pytest.raises(caps.RunError, match="optimizer changed"):
        run_steps(task, 10)


@pytest.mark.parametrize(
    "change",
    [
        lambda optimizer: optimizer.defaults.update(lr=2),
        lambda optimizer: optimizer.defaults["history"].append(1),
        lambda optimizer: setattr(optimizer, "defaults", {"lr": 2}),
    ],
)
def test_an_optimizer_must_not_change_its_defaults(in_folder, change):
    class Changing(torch.optim.Optimizer):
        def step(self):
            self.param_groups[0]["calls"] += 1
            if self.param_groups[0]["calls"] == 6:
                change(self)

    def make_optimizer(model):
        return Changing(model.parameters(), {"lr": 1, "calls": 0, "history": []})

    task = caps.Task(
        one_parameter(0), [0, 1], loss=lambda model, _: model.w.sum(), optimizer=make_optimizer
    )
    with pytest.raises(caps.RunError, match=r"optimizer changed 'optimizer\.defaults"):
        run_steps(task, 10)


def first_weights(self, _):
    self.kept = self.weight.detach().clone() if self.kept is None else self.kept
    return self.kept


def refreshed_weights(self, _):
    self.kept = self.weight.detach().clone() if self.calls % 10 == 1 else self.kept
    return self.kept


@pytest.mark.parametrize("function", [first_weights, refreshed_weights])
def test_state_that_looks_like_a_cache_is_refused(function):
    with pytest.raises(TaskError, match="cannot be kept per node, such as 'kept'"):
        client_of(Layer(function))


def test_an_evaluation_leaves_nothing_in_the_model():
    def remember_in_evaluation(self, x):
        if not self.training:
            self.kept, self.added = x, x
        return 1 if self.kept is None else 2

    client = client_of(model := Layer(remember_in_evaluation))
    client.compute_gradient(training_batch([0]))
    expected = client.gradient.clone()
    client.call(wire.Evaluate(client.model, "train", [0]))
    client.compute_gradient(training_batch([0]))
    assert torch.equal(client.gradient, expected)
    assert not hasattr(model, "added")


def test_a_table_may_grow_with_a_late_input():
    def positions(self, x):
        if len(x) > self.length:
            self.length, self.table = len(x), torch.arange(float(len(x)))
        return self.table[: len(x), None]

    model = Layer(positions)
    model.length = 4
    model.register_buffer("table", torch.arange(4.0), persistent=False)
    client = client_of(model)
    nodes = [client.buffers.clone(), client.buffers.clone()]
    for node, size in (0, 8), (1, 6), (0, 8):
        client.buffers.copy_(nodes[node])
        client.compute_gradient(training_batch(range(size)))
        nodes[node] = client.buffers.clone()
        assert client.gradient[1] == sum(range(size))
