"""A task is evaluated in larger batches than it trains in, but only where that is safe."""

import pytest
import torch
from torch.nn import functional

from caps_runtime import Task
from caps_runtime._executor.evaluation.evaluation_dry_run import EvaluationDryRun
from caps_runtime._executor.evaluation.whole_set import WholeSetMetrics
from caps_runtime._executor.model.objective import Objective

INPUTS = torch.linspace(-1, 1, 4000).reshape(1000, 4)
LABELS = torch.arange(1000) % 2


def plain(samples):
    return INPUTS[samples], LABELS[samples]


def largest(loss=None, collate=plain, size=1000, batch_size=10):
    torch.manual_seed(0)
    objective = Objective(Task(torch.nn.Linear(4, 2), [], loss=loss), "none")

    def read(seed, samples):
        torch.manual_seed(seed)
        return collate(samples), len(samples)

    dry_run = EvaluationDryRun(objective, WholeSetMetrics(objective), read, size, batch_size)
    return dry_run.largest_batch_size()


@pytest.mark.parametrize(
    ("size", "batch_size", "expected"),
    [(1000, 10, 250), (1000, 1, 32), (45, 10, 40), (1000, 200, 200)],
)
def test_a_small_model_gets_a_multiple(size, batch_size, expected):
    assert largest(size=size, batch_size=batch_size) == expected


def test_large_activations_limit_the_batch():
    def loss(model, batch):
        wide = batch[0].repeat(1, 2**17)  # 2 MiB per sample
        return functional.cross_entropy(model(wide[:, :4].clone()), batch[1])

    assert largest(loss) == 30


def fixed_size(model, batch):
    return functional.cross_entropy(model(batch[0].view(10, 4)), batch[1])


def contrastive(model, batch):
    codes = model(batch[0])
    return functional.cross_entropy(codes @ codes.T, torch.arange(len(codes)))


@pytest.mark.parametrize("loss", [fixed_size, contrastive])
def test_a_loss_that_needs_its_batch_size_keeps_it(loss):
    assert largest(loss) == 10


def constant(model, batch):
    return torch.ones(())


def first_only(samples):
    return plain(samples[:1])


def padded(samples):
    return torch.zeros(len(samples), max(samples))


@pytest.mark.parametrize("collate", [first_only, padded])
def test_batches_that_do_not_grow_evenly_are_kept(collate):
    assert largest(constant, collate) == 10


TASK = """
import torch, caps_runtime as caps

def make_task():
    def loss(model, batch):
        if not model.training:
            print("evaluates", len(batch[0]), flush=True)
        return torch.nn.functional.cross_entropy(model(batch[0]), batch[1])

    data = list(zip(torch.linspace(-1, 1, 600)[:, None], torch.arange(600) % 2))
    return caps.Task(torch.nn.Linear(1, 2), data, data, loss)
"""


def test_a_run_uses_the_larger_batch_unless_the_key_is_set(sandbox):
    (sandbox.path / "sizes.py").write_text(TASK)
    (sandbox.path / "sizes.toml").write_text(
        "task.python = 'sizes.py:make_task'\nnodes.count = 2\ntraining = {steps=2, batch_size=10}"
    )
    assert "evaluates 100" in sandbox.train("sizes")  # the rest after two batches of 250
    output = sandbox.train("sizes", "evaluation.batch_size=10", out="small")
    assert "evaluates 100" not in output and "evaluates 250" not in output
    losses = [float(sandbox.metrics(out)[-1]["test_loss"]) for out in ("out", "small")]
    assert losses[0] == pytest.approx(losses[1], rel=1e-5)
