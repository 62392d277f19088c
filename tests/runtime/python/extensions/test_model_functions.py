"""Protocols that compute with the model or its optimizer, compared with plain PyTorch loops."""

import copy
import itertools
import json
from pathlib import Path

import pytest
import torch
from pytest import approx
from torch.nn.functional import l1_loss
from torch.testing import assert_close

from executors.test_local_steps import BUILT_IN, EXTRAS, POLICIES, ROUNDS, results
from tasks.stages import BATCH, Stages, adamw, data, loss

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
# COUNT is the number of rounds, each of STEPS local steps.
NODES, STEPS, COUNT = range(2), 3, 2
CLIENTS = [f"training.rounds={COUNT}", f"protocol.local_steps={STEPS}"]
PERIODS = ["protocol.steps_per_round=2", "protocol.first_period=2", "protocol.second_period=3"]
METHODS = {
    "fedsam.py:FedSAM": CLIENTS,
    "desloc.py:DesLoc": [*PERIODS, "training.steps=14"],
    "fedmd.py:FedMD": [*CLIENTS, "model.tensors={'*'='personal'}"],
    "split.py:Split": CLIENTS,
}
#: Elements of the front and of the model.
FRONT, MODEL = 42, 66
STEP_SECONDS = 0.01
with_each_optimizer = pytest.mark.parametrize(
    "recipe", [[], pytest.param(BUILT_IN, marks=pytest.mark.long)]
)


def run(sandbox, method, *settings, **options):
    settings = [f"protocol.python={EXAMPLES / method}", *METHODS[method], *settings]
    return sandbox.train("stages", *settings, **options)


def check_costs(sandbox, payload, gradients, busy):
    """Checks the traffic and the times of the run.

    `payload` is the bytes without message headers. `gradients` is the length of the run and `busy`
    the mean compute time of a node, both in units of the time of one gradient.
    """
    summary = json.loads((sandbox.path / "out/summary.json").read_text())
    assert payload < summary["bytes_sent"] < payload + 200 * summary["messages_sent"]
    assert summary["virtual_seconds"] == approx(gradients * STEP_SECONDS)
    assert summary["compute_utilization"] == approx(busy / gradients)


def check_weights(sandbox, node, model):
    assert_close(sandbox.weights(node=node), dict(model.state_dict()), atol=2e-6, rtol=0)


def loaders():
    return [itertools.cycle(torch.utils.data.DataLoader(data(node), BATCH)) for node in NODES]


def descend(value, *optimizers):
    value.backward()
    for optimizer in optimizers:
        optimizer.step()
        optimizer.zero_grad()


def average(lists):
    for tensors in zip(*lists):
        mean = torch.stack(tensors).mean(0)
        for tensor in tensors:
            tensor.data.copy_(mean)


@with_each_optimizer
def test_fedsam(sandbox, recipe):
    run(sandbox, "fedsam.py:FedSAM", *recipe)
    models, batches = [Stages() for _ in NODES], loaders()
    for _ in range(COUNT):
        for model, loader in zip(models, batches):
            optimizer = adamw(model)
            for batch in itertools.islice(loader, STEPS):
                ascent = torch.autograd.grad(loss(model, batch), model.parameters())
                norm, moved = (
                    torch.cat([part.flatten() for part in ascent]).norm(),
                    copy.deepcopy(model),
                )
                for parameter, direction in zip(moved.parameters(), ascent):
                    parameter.data += 0.05 * direction / norm
                descent = torch.autograd.grad(loss(moved, batch), moved.parameters())
                for parameter, gradient in zip(model.parameters(), descent):
                    parameter.grad = gradient
                optimizer.step()
        average(client.parameters() for client in models)
    check_weights(sandbox, 2, models[0])
    check_costs(sandbox, COUNT * 4 * 4 * MODEL, 2 * STEPS * COUNT, 2 * STEPS * COUNT)


@with_each_optimizer
def test_desloc(sandbox, recipe):
    run(sandbox, "desloc.py:DesLoc", *recipe)
    models, batches = [Stages() for _ in NODES], loaders()
    optimizers = list(map(adamw, models))
    for step in range(1, 15):
        for node in NODES:
            descend(loss(models[node], next(batches[node])), optimizers[node])
        if step % 2 == 0:
            average(model.parameters() for model in models)
        for name, period in ("exp_avg", 4), ("exp_avg_sq", 6):
            if step % period == 0:
                average(
                    [state[name] for state in optimizer.state.values()] for optimizer in optimizers
                )
    check_weights(sandbox, 0, models[0])
    # In 14 steps, the parameters are averaged seven times, and the moments three and two times.
    check_costs(sandbox, (7 + 3 + 2) * 2 * 4 * MODEL, 14, 14)


@with_each_optimizer
def test_fedmd(sandbox, recipe):
    run(sandbox, "fedmd.py:FedMD", *recipe)
    models, batches, consensus = [Stages() for _ in NODES], loaders(), None
    for _ in range(COUNT):
        for model, loader in zip(models, batches):
            optimizer = adamw(model)
            for _ in range(0 if consensus is None else 2):
                descend(l1_loss(model(model.public), consensus), optimizer)
            for batch in itertools.islice(loader, STEPS):
                descend(loss(model, batch), optimizer)
        consensus = torch.stack([client(client.public) for client in models]).mean(0).detach()
    for node in NODES:
        check_weights(sandbox, node, models[node])
    # Each round ends with a forward pass, a third of a gradient. The second round adds two steps
    # toward the consensus.
    work = COUNT * (STEPS + 1 / 3) + 2
    check_costs(sandbox, 2 * (2 * COUNT - 1) * 4 * consensus.numel(), work, work)


def test_single_steps_without_shared_parameters(sandbox):
    """A crash makes the other client hand its empty weights to the optimizer step by step."""
    crash = "fault=[{node=0, kind='crash', at='15ms'}]", "membership.failure_timeout=3ms"
    run(sandbox, "fedmd.py:FedMD", *crash, "membership.elastic=true", "compute.step_time=10ms")
    assert sandbox.weights(node=1)


@with_each_optimizer
def test_split_model(sandbox, recipe):
    run(sandbox, "split.py:Split", *recipe)
    models, batches = [Stages() for _ in NODES], loaders()
    models[1].back = models[0].back
    of_server = adamw(models[0].back)
    for _ in range(COUNT):
        optimizers = [adamw(model.front) for model in models]
        for _, node in itertools.product(range(STEPS), NODES):
            descend(loss(models[node], next(batches[node])), optimizers[node], of_server)
        average(model.front.parameters() for model in models)
    check_weights(sandbox, 2, models[0])
    # A front travels down and up. So do the 7 activations of each sample and their gradients, and a
    # label of 8 bytes goes up.
    payload = 2 * COUNT * (2 * 4 * FRONT + STEPS * BATCH * (2 * 4 * 7 + 8))
    # A step takes 1/6 + 1/2 of a gradient at the client, and 1/2 at the server. In each round, the
    # second client waits once for the server.
    check_costs(sandbox, payload, COUNT * (STEPS * 7 / 6 + 0.5), COUNT * STEPS * 2 / 3)
    sandbox.command("replay", "out", "--verify", "--trust", "--resume-at=9")


@pytest.mark.long
@pytest.mark.parametrize("method", METHODS)
def test_the_examples_conform(shared_sandbox, method):
    settings = [f"--set={setting}" for setting in METHODS[method]]
    flags = "--scenario=stages.toml", "--force", "--timeout=300"
    shared_sandbox.command("test-protocol", str(EXAMPLES / method), *flags, *settings)


@pytest.mark.long
@with_each_optimizer
def test_a_function_can_take_the_usual_step(sandbox, recipe):
    common = [EXTRAS, POLICIES, *ROUNDS, *recipe, "training.max_grad_norm=0.5"]
    for way in "train", "compute":
        sandbox.train("stages", *common, f"protocol.way={way}", out=way)
    # The bytes differ, because an average lists the unused tensors only after a gradient, and not
    # after `compute`.
    assert results(sandbox, "compute", "bytes_sent") == results(sandbox, "train", "bytes_sent")


@pytest.mark.long
def test_a_training_node_also_serves_functions(sandbox):
    for way in "train", "serving":
        sandbox.train("stages", EXTRAS, *ROUNDS, "link.latency=5ms", f"protocol.way={way}", out=way)
    assert results(sandbox, "serving")[0] == results(sandbox, "train")[0]
    assert "score" in (sandbox.path / "serving/protocol.csv").read_text()
    sandbox.command("replay", "serving", "--verify", "--trust", "--resume-at=15")


@pytest.mark.long
def test_a_function_cannot_keep_values_in_the_module(sandbox):
    assert "changed 'previous'" in sandbox.train("stages", *ROUNDS, "protocol.way=leaking", code=1)


@with_each_optimizer
def test_optimizer_state_can_be_set_before_the_first_step(sandbox, recipe):
    sandbox.train("stages", *recipe, "protocol.python=stages.py:Warm", "training.steps=3")
    optimizer = adamw(model := Stages())
    for parameter in model.parameters():
        moments = {
            "exp_avg": torch.zeros_like(parameter),
            "exp_avg_sq": torch.full_like(parameter, 1e-3),
        }
        optimizer.state[parameter] = {"step": torch.tensor(0.0), **moments}
    for batch in itertools.islice(loaders()[0], 3):
        descend(loss(model, batch), optimizer)
    check_weights(sandbox, 0, model)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["protocol.python=stages.py:Warm"], "the optimizer has no state"),
        (
            ["protocol={python='stages.py:Warm', moment='v'}", BUILT_IN[1]],
            "has exp_avg, exp_avg_sq",
        ),
        ([ROUNDS[0], "protocol.way=compute"], "compute needs a PyTorch module"),
        (
            [ROUNDS[0], "protocol.way=compute", "privacy={level='sample', noise_multiplier=1.0}"],
            r"without the noise of [privacy]",
        ),
        (
            [
                f"protocol.python={EXAMPLES}/fedsam.py:FedSAM",
                "privacy={level='sample', noise_multiplier=1.0}",
            ],
            "void the accounting",
        ),
    ],
)
@pytest.mark.matrix(3)
def test_refusals(sandbox, settings, message):
    assert message in sandbox.train("tiny", *settings, code=1)
