"""Float16 gradients equal those of float32 up to rounding, whatever their size."""

import contextlib
import dataclasses
import math

import pytest
import torch
from torch import nn
from torch.testing import assert_close
from torch.utils.checkpoint import checkpoint

from caps_runtime import Task
from caps_runtime._executor.errors import TaskError
from executor_client import ExecutorClient, training_batch
from tasks import half_precision


class Step(ExecutorClient):
    """The result of one batch in an executor."""

    def __init__(self, task, autocast="none"):
        super().__init__(lambda: task, batch_size=8, autocast=autocast)
        self.warnings = self.description.warnings
        self.loss = self.compute_gradient(training_batch(range(8))).batches[0].loss


@pytest.mark.parametrize("factor", [1e-8, 1, 1e3, 1e6])
def test_gradients_neither_underflow_nor_overflow(factor):
    half, full = (Step(half_precision.gain(dtype, factor)) for dtype in ("float16", "float32"))
    assert_close(half.gradient, full.gradient, rtol=3e-3, atol=0)
    assert half.loss == pytest.approx(full.loss, rel=1e-6, abs=0)
    assert half.buffers[0] == 1  # forward passes


def test_a_repeated_backward_pass_leaves_no_trace_in_buffers():
    def loss(model, batch):
        return 1e3 * checkpoint(model, batch.requires_grad_(), use_reentrant=True).square().mean()

    half, full = (
        Step(dataclasses.replace(half_precision.gain(dtype), loss=loss))
        for dtype in ("float16", "float32")
    )
    assert_close(half.gradient, full.gradient, rtol=3e-3, atol=0)
    assert torch.equal(half.buffers, full.buffers)


@pytest.mark.parametrize(
    "loss",
    [
        lambda model, batch: model(batch).sum() * math.inf,
        lambda model, batch: (0 * model(batch)).sqrt().sum(),
    ],
)
def test_a_gradient_that_is_not_finite_stays_so(loss):
    assert not Step(dataclasses.replace(half_precision.gain(), loss=loss)).gradient.isfinite().any()


def test_a_backward_pass_within_the_loss_is_refused():
    def loss(model, batch):
        model(batch).sum().backward()
        return model(batch).sum()

    with pytest.raises(TaskError, match="bypasses the loss scaling"):
        Step(dataclasses.replace(half_precision.gain(), loss=loss))


def test_a_custom_step_is_told_that_it_has_no_scaling():
    def step(model, batch, optimizer):
        loss = model(batch).sum()
        loss.backward()
        optimizer.step()
        return loss

    task = half_precision.gain()
    task.step, task.optimizer = step, lambda model: torch.optim.SGD(model.parameters(), 0.01)
    assert "without loss scaling" in " ".join(Step(task).warnings)


def small_errors(own_autocast):
    def loss(model, batch):
        with torch.autocast("cpu", torch.float16) if own_autocast else contextlib.nullcontext():
            return 1e-8 * model(batch).float().square().mean()

    torch.manual_seed(0)
    return Task(nn.Sequential(nn.Linear(4, 4), nn.Linear(4, 2)), list(torch.randn(8, 4)), loss=loss)


@pytest.mark.parametrize("autocast", ["float16", "none"])
def test_autocast_equals_a_loop_with_grad_scaler(autocast):
    task = small_errors(own_autocast=True)
    scaler, optimizer = torch.amp.GradScaler("cpu"), torch.optim.SGD(task.model.parameters())
    scaler.scale(task.loss(task.model, torch.stack(task.train))).backward()
    scaler.unscale_(optimizer)
    expected = torch.cat([parameter.grad.flatten() for parameter in task.model.parameters()])
    assert expected.all()
    assert torch.equal(Step(small_errors(autocast == "none"), autocast).gradient, expected)


SCENARIO = """
task = { python = "half_precision.py:gain", options.own_optimizer = true }
nodes.count = 2
protocol.name = "allreduce_sgd"
training = { steps = 6, batch_size = 2, accumulation_steps = 2, max_grad_norm = 1e-6 }
"""


def test_training_follows_a_float32_loop_with_any_number_of_executors(sandbox):
    (sandbox.path / "half.toml").write_text(SCENARIO)
    sandbox.train("half")
    sandbox.train("half", out="two", threads=2)
    assert_close(sandbox.weights("two"), sandbox.weights(), rtol=0, atol=0)

    task = half_precision.gain("float32", own_optimizer=True)
    optimizer = task.optimizer(task.model)
    for _ in range(6):
        optimizer.zero_grad()
        task.loss(task.model, torch.stack(task.train)).backward()
        optimizer.step()
    assert task.model.weight.max() < 0.99
    assert_close(sandbox.weights()["weight"].float(), task.model.weight.data, rtol=0, atol=5e-4)


@pytest.mark.long
def test_a_fork_continues_with_the_same_bits(sandbox):
    (sandbox.path / "half.toml").write_text(SCENARIO + "recording.snapshot_every = '2 steps'")
    sandbox.train("half")
    sandbox.command("fork", "out/run.caps", "--at=30", "--out=fork", "--trust", "--threads=2")
    assert_close(sandbox.weights("fork"), sandbox.weights(), rtol=0, atol=0)


@pytest.mark.long
def test_an_infinite_loss_is_reported_as_divergence(sandbox):
    (sandbox.path / "half.toml").write_text(SCENARIO)
    assert "diverged" in sandbox.train("half", "task.options.factor=inf", code=4)
