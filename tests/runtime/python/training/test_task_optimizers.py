"""A task's optimizers, schedulers and training step under the protocols, against PyTorch."""

import copy
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import torch
from safetensors.torch import load_file
from torch.testing import assert_close

from tasks import torch_optimizers as recipe

STEPS = recipe.STEPS
ADAMW = "task.options.optimizer=adamw", "task.options.scheduler=one_cycle"
OUTER = "task.options.outer_optimizer=nadam", "task.options.outer_scheduler=cosine"
GAN = "task.python=torch_optimizers.py:gan"
STEP = "task.options={optimizer='momentum', step='momentum_step'}"
ROUNDS = "protocol.local_steps=3"
FEDAVG = "protocol.name=fedavg", ROUNDS, "training.rounds=4"
EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
BUILT_IN = "optimizer={lr=0.05, momentum=0.9}"


def train(sandbox, *settings, **options):
    return sandbox.train("torch_optimizers", *settings, **options)


def check(sandbox, *settings, code=0):
    overrides = [f"--set={setting}" for setting in settings]
    return sandbox.command("check", "torch_optimizers.toml", "--trust", *overrides, code=code)


def assert_trained(sandbox, model, node=0):
    assert_close(sandbox.weights(node=node), model.state_dict(), atol=1e-10, rtol=0)


def final_weights(sandbox, out):
    return [load_file(file) for file in sorted((sandbox.path / out).glob("*.safetensors"))]


def average_into(target, models):
    for parameter, *others in zip(target.parameters(), *(model.parameters() for model in models)):
        parameter.data.copy_(torch.stack(others).mean(0))


@pytest.fixture(scope="module")
def ddp(shared_sandbox):
    folder = shared_sandbox.path
    command = [sys.executable, folder / "torch_optimizers.py", folder]
    subprocess.run(command, env={**os.environ, "GLOO_SOCKET_IFNAME": "lo"}, check=True, timeout=200)
    return load_file(folder / "ddp-0.safetensors")


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    ("settings", "node"),
    [
        (["protocol.name=allreduce_sgd"], 1),
        (["protocol.name=sync_sgd", "protocol.servers=3"], 2),
    ],
)
def test_groups_and_a_scheduler_match_ddp(sandbox, ddp, settings, node):
    train(sandbox, *ADAMW, *settings)
    assert_close(sandbox.weights(node=node), ddp, atol=1e-10, rtol=0)
    assert json.loads((sandbox.path / "out/summary.json").read_text())["task_optimizer"] == "AdamW"


@pytest.mark.long
@pytest.mark.parametrize(
    ("settings", "batches"),
    [
        (["task.options.scheduler=cosine"], 1),
        (["task.options.scheduler=cosine", "model.tensors={'2.*'='personal'}"], 1),
        (["lr_schedule={kind='cosine', length=12}"], 1),
        (["task.options.scheduler=cosine", "task.options.scheduler_interval=epoch"], 2),
    ],
)
def test_one_node_follows_a_plain_loop_and_logs_its_rate(sandbox, settings, batches):
    if batches == 2:  # with twice the samples, an epoch has two steps on the same batch
        (sandbox.path / "twice.py").write_text(
            "import torch_optimizers as x\n"
            "def make_task(**fields):\n"
            "    task = x.make_task(**fields)\n"
            "    task.train, task.collate = [0] * 16, lambda _: x.batch(0)\n"
            "    return task\n"
        )
        settings = [*settings, "task.python=twice.py:make_task"]
    train(sandbox, "nodes.count=1", "task.options.optimizer=adamw", *settings)
    model = recipe.make_model()
    optimizer = recipe.adamw(model)
    scheduler, rates = recipe.cosine(optimizer, STEPS), []
    for _ in range(STEPS):
        for _ in range(batches):
            recipe.momentum_step(model, recipe.batch(0), optimizer)
        rates += scheduler.get_last_lr()[:1]
        scheduler.step()
    assert_trained(sandbox, model)
    logged = [float(row["lr"]) for row in sandbox.metrics() if row["node"] == "0"]
    assert logged == pytest.approx(rates, rel=1e-5)


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    ("settings", "node"),
    [
        (FEDAVG, 2),
        (["protocol.name=diloco", ROUNDS, "protocol.collective=ring"], 0),
        (["protocol.name=diloco", ROUNDS, "protocol.servers=2"], 2),
        (["protocol.name=hierarchical_fedavg", "protocol.site_rounds=1", *FEDAVG[1:]], 2),
    ],
)
def test_outer_optimizers_follow_a_plain_loop(sandbox, settings, node):
    train(sandbox, *ADAMW, *OUTER, *settings)
    is_federated = "training.rounds=4" in settings
    server = recipe.make_model()
    outer = recipe.nadam(server)
    outer_scheduler = recipe.cosine(outer, 4)
    models = [copy.deepcopy(server) for _ in range(2)]
    optimizers = [recipe.adamw(model) for model in models]
    schedulers = [
        recipe.one_cycle(optimizer, 4 if is_federated else STEPS) for optimizer in optimizers
    ]
    for step in range(STEPS):
        for rank, (model, optimizer, scheduler) in enumerate(zip(models, optimizers, schedulers)):
            if step % 3 == 0:
                model.load_state_dict(server.state_dict())
            if step % 3 == 0 and is_federated:
                optimizer.state.clear()
            if step > 0 and (step % 3 == 0 or not is_federated):
                scheduler.step()
            recipe.momentum_step(model, recipe.batch(rank), optimizer)
        if step % 3 == 2:
            for parameter, first, second in zip(
                server.parameters(), *(model.parameters() for model in models)
            ):
                parameter.grad = (parameter - (first + second) / 2).detach()
            outer.step()
            outer_scheduler.step()
    assert_trained(sandbox, server, node)


@pytest.mark.matrix(3)
@pytest.mark.parametrize(("nodes", "personal"), [(2, False), (1, False), (2, True)])
def test_a_gan_follows_a_loop_that_averages(sandbox, nodes, personal):
    policy = ["model.tensors={'critic.*'='personal'}"] if personal else []
    train(sandbox, GAN, f"nodes.count={nodes}", "protocol.name=local_sgd", ROUNDS, *policy)
    models = [recipe.gan_model() for _ in range(nodes)]
    optimizers = [recipe.gan_optimizers(model) for model in models]
    schedulers = [
        scheduler for pair in optimizers for scheduler in recipe.gan_schedulers(pair, STEPS)
    ]
    for step in range(STEPS):
        for node, model in enumerate(models):
            recipe.gan_step(model, recipe.batch(node), optimizers[node])
        for scheduler in schedulers:
            scheduler.step()
        if step % 3 == 2:
            shared = [model.generator if personal else model for model in models]
            average_into(shared[0], shared)
            shared[-1].load_state_dict(shared[0].state_dict())
    for node, model in enumerate(models):
        assert_trained(sandbox, model, node)
    assert "train_critic_loss" in sandbox.metrics()[-1]


PROTOCOLS = [
    *("dsgd", "gossip_sgd", "pdmm_sgd", "admm_sgd", "pdmm_isvr", "admm_isvr", "push_sum"),
    *("choco_sgd", "d_squared", "exact_diffusion", "gradient_tracking", "allreduce_sgd"),
    *("local_sgd", "diloco", "slowmo", "sparta", "demo", "sparseloco", "noloco", "ad_psgd"),
    *("sync_sgd", "async_sgd", "ringmaster_asgd", "async_diloco", "streaming_diloco", "easgd"),
    *("fedavg", "fedprox", "scaffold", "fedbuff", "hierarchical_fedavg"),
]
REQUIRED = {"admm_isvr": ["protocol.piw=1"], "noloco": ["communication.kind=random_matching"]}
NEED_GRADIENTS = [
    *("gradient_tracking", "allreduce_sgd", "demo", "sync_sgd", "async_sgd"),
    *("ringmaster_asgd", "fedprox"),
]


@pytest.mark.long
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_every_protocol_treats_them_like_a_built_in_optimizer(sandbox, protocol):
    common = [f"protocol.name={protocol}", "lr_schedule={kind='exponential', gamma=0.9}"]
    common += REQUIRED.get(protocol, [])
    train(sandbox, *common, BUILT_IN, out="built_in")
    expected = final_weights(sandbox, "built_in")
    assert expected
    train(sandbox, *common, "task.options.optimizer=momentum")
    assert_close(final_weights(sandbox, "out"), expected, atol=1e-9, rtol=0)
    if protocol in NEED_GRADIENTS:
        assert "exchanges or modifies gradients" in check(sandbox, *common, STEP, code=2)
    else:
        train(sandbox, *common, STEP, out="step")
        assert_close(final_weights(sandbox, "step"), expected, atol=1e-9, rtol=0)


#: Without latency, each of these makes a message simultaneous with an event that races with it.
TIES = {
    "async": ["communication.mode=async"],
    "overlap": ["communication.mode=overlap"],
    "timeout": ["node=[{id=0, slowdown=3}]", "communication.timeout=20ms"],
    "crash": ["fault=[{node=1, at='30ms'}]"],
}


@pytest.mark.matrix(4)
@pytest.mark.parametrize("tie", TIES)
@pytest.mark.parametrize("mix", ["before_step", "fresh", "last"])
def test_simultaneous_events_have_one_order_for_all_optimizers(sandbox, mix, tie):
    common = ["nodes.count=4", "protocol.name=dsgd", f"protocol.mix={mix}", *TIES[tie]]
    train(sandbox, *common, BUILT_IN, out="built_in")
    expected = final_weights(sandbox, "built_in")
    assert expected
    train(sandbox, *common, "task.options.optimizer=momentum")
    assert_close(final_weights(sandbox, "out"), expected, atol=1e-9, rtol=0)


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    "settings",
    [
        [*ADAMW, *OUTER, "protocol.name=diloco", ROUNDS],
        [GAN, "protocol.name=dsgd"],
        [GAN, *FEDAVG],
        [*ADAMW, *OUTER, "protocol.name=async_diloco", ROUNDS, "protocol.servers=2"],
    ],
)
def test_a_fork_with_more_executors_gives_the_same_bits(sandbox, settings):
    train(sandbox, *settings, "recording.snapshot_every=1")
    sandbox.command("fork", "out/run.caps", "--at=21", "--out=fork", "--trust", "--threads=2")
    assert_close(final_weights(sandbox, "fork"), final_weights(sandbox, "out"), atol=0, rtol=0)


@pytest.mark.long
def test_neither_a_lost_executor_nor_a_resume_changes_the_bits(sandbox):
    settings = "task.options={optimizer='mortal', scheduler='one_cycle'}", "checkpoint.every=2"
    train(sandbox, *settings)
    (sandbox.path / "die").touch()
    assert "repeating the request" in train(sandbox, *settings, out="repeated")
    (sandbox.path / "raise").touch()
    assert "ValueError: bad step" in train(sandbox, *settings, out="resumed", code=1)
    (sandbox.path / "raise").unlink()
    sandbox.command("resume", "resumed", "--trust", "--threads=2")
    for out in ("repeated", "resumed"):
        assert_close(final_weights(sandbox, out), final_weights(sandbox, "out"), atol=0, rtol=0)


@pytest.mark.long
@pytest.mark.parametrize("protocol", ["dsgd", "diloco"])
def test_a_restarted_node_gets_the_state_as_with_a_built_in_optimizer(sandbox, protocol):
    common = [f"protocol.name={protocol}", "nodes.count=3", "training.epochs=60"]
    common += ["fault=[{kind='restart', node=1, at='95ms', duration='70ms'}]"]
    if protocol == "diloco":
        common += [ROUNDS, "protocol.collective=ring"]
    train(sandbox, *common, BUILT_IN, "lr_schedule={kind='cosine', length=60}", out="built_in")
    common += ["task.options={optimizer='momentum', scheduler='cosine'}"]
    train(sandbox, *common)
    train(sandbox, *common, "task.options.step=momentum_step", out="step")
    for out in ("out", "step"):
        assert_close(final_weights(sandbox, out), final_weights(sandbox, "built_in"))


@pytest.mark.long
@pytest.mark.parametrize(
    "protocol",
    [
        "protocol.name=slowmo",
        "protocol.name=async_diloco",
        "protocol.name=streaming_diloco",
        "protocol.name=fedbuff",
        f"protocol.python={EXAMPLES}/diloco.py:DiLoCo",
    ],
)
def test_an_outer_optimizer_replaces_the_built_in_one(sandbox, protocol):
    own = ["outer=sgd", "outer_lr=0.05", "outer_momentum=0.9", "outer_nesterov=false"]
    if "slowmo" in protocol:
        own = ["slow_lr=0.05", "slow_momentum=0.9"]
    common = [protocol, "training.epochs=40"]
    if "streaming" in protocol:  # whole tensors, as the task's optimizer needs, without any loss
        common += ["protocol.fragments=2", "protocol.compressor=powersgd", "protocol.rank=1024"]
    train(sandbox, *common, *(f"protocol.{option}" for option in own), out="built_in")
    train(sandbox, *common, "task.options.outer_optimizer=momentum")
    expected = final_weights(sandbox, "built_in")
    assert_close(final_weights(sandbox, "out"), expected, atol=1e-9, rtol=0)


@pytest.mark.long
def test_a_task_overrides_the_optimizer_of_a_file(sandbox):
    output = sandbox.train("ring", "task.python=torch_optimizers.py:make_task", *ADAMW)
    assert "optimizer.lr: has no effect: Task.optimizer replaces it" in output
    fork = "fork", "out/run.caps", "--at=5", "--trust", "--out=fork"
    assert "conflicts with Task.optimizer" in sandbox.command(*fork, "--set=optimizer.lr=1", code=2)
    sandbox.command(*fork, "--set=link.latency=1ms")
    assert_close(final_weights(sandbox, "fork"), final_weights(sandbox, "out"), atol=0, rtol=0)


@pytest.mark.long
@pytest.mark.parametrize(
    "update", ["node.optimizer_step(2 * node.last_gradient)", "node.weights -= node.last_gradient"]
)
def test_an_undeclared_use_of_gradients_ends_a_custom_step(sandbox, update):
    (sandbox.path / "own.py").write_text(
        "import caps_runtime as caps\n"
        "class Own(caps.Protocol):\n"
        "    def start(self, node):\n"
        "        node.gradient(then=self.apply)\n"
        "    def apply(self, node):\n"
        f"        {update}\n"
        "        self.start(node)\n"
    )
    output = train(sandbox, STEP, "protocol.python=own.py:Own", code=1)
    assert "this protocol exchanges or modifies gradients" in output


@pytest.mark.matrix(9)
@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ([*ADAMW, "optimizer.lr=0.5"], "optimizer.lr: conflicts with Task.optimizer"),
        ([*ADAMW, "lr_schedule.kind=cosine"], "lr_schedule.kind: conflicts with Task.scheduler"),
        ([*OUTER, *FEDAVG, "protocol.outer_lr=2"], "conflicts with Task.outer_optimizer"),
        ([*OUTER], "dsgd has no outer optimizer"),
        ([*ADAMW, "protocol.name=c_admm"], "c_admm applies no optimizer"),
        ([GAN, "training.accumulation_steps=2"], "conflicts with Task.step"),
        ([GAN, "model.tensors={'critic.*'='frozen'}"], "cannot freeze"),
    ],
)
def test_check_refuses_conflicts(sandbox, settings, message):
    assert message in check(sandbox, *settings, code=2)


def test_an_optimizer_cannot_change_other_tensors_unnoticed(sandbox):
    output = train(sandbox, "task.python=torch_optimizers.py:counts_in_a_hook", code=1)
    assert "Task.optimizer changed 'updates'" in output


@pytest.mark.parametrize("scheduler", ["one_cycle", "second_group_decays"])
def test_a_schedule_that_depends_on_the_length_cannot_be_extended(sandbox, scheduler):
    options = f"task.options={{optimizer='adamw', scheduler='{scheduler}'}}"
    train(sandbox, options, f"training={{steps={STEPS}, batch_size=8}}")
    longer = f"--set=training.steps={2 * STEPS}"
    assert "depends on the length" in sandbox.command("resume", "out", "--trust", longer, code=2)


@pytest.mark.long
def test_the_scheduler_of_an_extended_fork_continues(sandbox):
    """The fork only adds latency, which does not change the weights of a synchronous run."""
    settings = (
        "task.options={optimizer='adamw', scheduler='halving'}",
        "protocol.name=allreduce_sgd",
    )
    train(sandbox, *settings, f"training={{steps={2 * STEPS}, batch_size=8}}", out="whole")
    train(sandbox, *settings, f"training={{steps={STEPS}, batch_size=8}}", out="parent")
    sandbox.command(
        "fork", "parent", "--trust", "--at=step 2", "--set=link.latency=1ms", "--out=out"
    )
    sandbox.command("resume", "out", "--trust", f"--set=training.steps={2 * STEPS}")
    assert_close(final_weights(sandbox, "out"), final_weights(sandbox, "whole"), atol=0, rtol=0)
    sandbox.command("replay", "out", "--trust", "--verify")


def test_a_timing_run_waits_for_the_steps_of_the_optimizer(sandbox):
    """Its gradients need no executor, so only the readers of the weights wait for a step."""
    settings = "protocol.name=dsgd", "target={parameters=1e4, timing_only=true}", *ADAMW
    flags = ["--scenario=torch_optimizers.toml", *(f"--set={setting}" for setting in settings)]

    def distances(threads):
        sandbox.command(*flags, f"--out=out{threads}", f"--threads={threads}")
        return [float(row["consensus_distance"]) for row in sandbox.metrics(f"out{threads}")]

    expected = distances(1)
    assert distances(2) == expected and min(expected) > 0
