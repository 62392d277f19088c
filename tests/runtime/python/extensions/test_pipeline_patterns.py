"""Unusual models train in the shipped pipelines as they do in a plain PyTorch loop."""

import copy
import json
import runpy
import shutil
import sys
from pathlib import Path
from unittest import mock

import pytest
import torch
from safetensors.torch import load_file
from torch.testing import assert_close

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/parts"
TASKS = Path(__file__).parents[1] / "tasks"
STEPS, MICRO_BATCHES = 5, 2
SGD = {"lr": 0.05, "momentum": 0.9, "weight_decay": 0.01}

with mock.patch.object(sys, "path", [str(TASKS), *sys.path]):
    patterns = runpy.run_path(str(TASKS / "parts/patterns.py"))


def cases(*quick, among=patterns["PATTERNS"]):
    return [pytest.param(name, marks=[] if name in quick else pytest.mark.long) for name in among]


def train(sandbox, protocol, name, *settings, code=0):
    shutil.copytree(EXAMPLES, sandbox.path, dirs_exist_ok=True)
    shutil.copy(TASKS / "parts/patterns.py", sandbox.path)
    is_swarm = protocol == "Swarm"
    return sandbox.train(
        "swarm" if is_swarm else "pipeline",
        *(["fault=[]", "task.options.swarm=true"] if is_swarm else ["nodes.count=3"]),
        f"protocol.python={'swarm' if is_swarm else 'pipeline'}.py:{protocol}",
        *([] if protocol == "PipeDream" else [f"protocol.micro_batches={MICRO_BATCHES}"]),
        "task.python=patterns.py:task",
        f"task.options.name={name}",
        f"training.steps={STEPS}",
        "optimizer={name='sgd'}",
        *(f"optimizer.{key}={value}" for key, value in SGD.items()),
        *settings,
        code=code,
    )


def accumulate(task, autocast=False):
    """The plain loop of gradient accumulation."""
    optimizer = torch.optim.SGD(task.model.parameters(), **SGD)
    for _ in range(STEPS):
        optimizer.zero_grad()
        for _ in range(MICRO_BATCHES):
            with torch.autocast("cpu", torch.bfloat16, enabled=autocast):
                loss = task.loss(task.model, task.test[0])
            loss.backward()
        for parameter in task.model.parameters():
            if parameter.grad is not None:
                parameter.grad = parameter.grad.to_dense() / MICRO_BATCHES
        optimizer.step()
    return task


def check(sandbox, task, autocast=False):
    joined = load_file(sandbox.path / "out/model.safetensors")
    assert_close(joined, dict(task.model.state_dict()), atol=1e-5, rtol=0)
    summary = json.loads((sandbox.path / "out/summary.json").read_text())
    with torch.autocast("cpu", torch.bfloat16, enabled=autocast):
        expected = task.loss(task.model.eval(), task.test[0]).item()
    assert summary["mean_test_loss"] == pytest.approx(expected, abs=1e-5)
    assert summary["status"] == "ok"


@pytest.mark.parametrize(
    "name", cases("all_quirks", "neighboring_numbers", "frozen_stages", "tied_everywhere")
)
def test_gpipe(sandbox, name):
    train(sandbox, "GPipe", name)
    check(sandbox, accumulate(patterns["task"](name)))


def test_gpipe_with_a_tied_weight_that_the_scenario_freezes(sandbox):
    train(sandbox, "GPipe", "tied", "model.tensors={'0.weight'='frozen'}")
    task = patterns["task"]("tied")
    task.model[0].weight.requires_grad_(False)
    check(sandbox, accumulate(task))


@pytest.mark.parametrize("name", cases("float32_island", among=["float32_island", "tied"]))
def test_gpipe_under_autocast(sandbox, name):
    train(sandbox, "GPipe", name, "task.autocast=bfloat16")
    check(sandbox, accumulate(patterns["task"](name), autocast=True), autocast=True)


@pytest.mark.parametrize(
    "name",
    cases(
        "backward_statistics",
        among=["router", "backward_statistics", "checkpointed", "frozen_stages", "detached"],
    ),
)
def test_pipedream(sandbox, name):
    """Stage i computes micro-batch k with the weights from 2 - i updates earlier."""
    train(sandbox, "PipeDream", name)
    task = patterns["task"](name)
    optimizer, history = torch.optim.SGD(task.model.parameters(), **SGD), []

    def load(versions):
        for index, (stage, version) in enumerate(zip(task.model, versions)):
            for parameter, value in zip(stage.parameters(), history[version][index].parameters()):
                parameter.data.copy_(value)

    for number in range(STEPS):
        optimizer.zero_grad()
        history.append(copy.deepcopy(task.model))
        load([max(0, number - delay) for delay in (2, 1, 0)])
        task.loss(task.model, task.test[0]).backward()
        load([number] * 3)
        optimizer.step()
    check(sandbox, task)


@pytest.mark.parametrize(
    "name", cases("detached", among=["checkpointed", "frozen_stages", "detached"])
)
def test_swarm(sandbox, name):
    train(sandbox, "Swarm", name)
    check(sandbox, accumulate(patterns["task"](name, swarm=True)))


@pytest.mark.parametrize(
    ("protocol", "message"),
    [
        ("Swarm", "'0.weight' is tied between nodes 1 and 5"),
        pytest.param("PipeDream", "a tied weight would make", marks=pytest.mark.long),
    ],
)
def test_a_protocol_that_cannot_keep_a_tie_is_refused(sandbox, protocol, message):
    assert message in train(sandbox, protocol, "tied", code=1)
