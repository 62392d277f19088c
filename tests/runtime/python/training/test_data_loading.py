"""Runs with samplers, streams and prefetching; test_data_order.py tests the executor alone."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from safetensors.torch import load_file
from torch.testing import assert_close

from faults.test_recovery import (
    log_of,
    node_processes_of,
    query,
    running,
    wait_for,
    wait_for_snapshots,
)
from tasks import loaders

FEDAVG = "protocol={name='fedavg', local_steps=3, clients_per_round=2}"


def task(function, **options):
    values = ", ".join(f"{name}={json.dumps(value)}" for name, value in options.items())
    return f"task={{python='loaders.py:{function}', options={{{values}}}}}"


def recipe(kind, nodes, prefetch=0):
    return [
        task("make_task", kind=kind, prefetch=prefetch),
        f"nodes.count={nodes}",
        f"training={{batch_size={loaders.BATCH_SIZE}, epochs={loaders.EPOCHS}}}",
        f"optimizer={{lr={loaders.LR}, momentum=0}}",
    ]


def seen_by_node_1(sandbox):
    """Returns the positions in node 1's part of the stream that it has trained on.

    The three nodes take the stream's numbers in turn. Node 0 is unsuitable for this check, because
    dry runs also read its part.
    """
    numbers = map(int, (sandbox.path / "seen").read_text().split())
    return [number // 3 for number in numbers if number % 3 == 1]


def assert_same_bits(sandbox, out):
    names = [file.stem for file in (sandbox.path / "out").glob("*.safetensors")]
    assert names
    for name in names:
        assert_close(sandbox.weights(out, name), sandbox.weights("out", name), atol=0, rtol=0)


@pytest.mark.parametrize("kind", loaders.KINDS)
@pytest.mark.matrix(2)
def test_one_node_equals_a_data_loader_loop(sandbox, kind):
    sandbox.train("ring", *recipe(kind, 1))
    expected = loaders.train(kind)
    assert_close(sandbox.weights(), expected)
    samples = {"weighted": 26, "by_length": loaders.SIZE, "stream": loaders.SIZE}[kind]
    assert [int(row["train_samples"]) for row in sandbox.metrics()] == [samples] * loaders.EPOCHS


@pytest.mark.long
def test_two_nodes_equal_ddp(sandbox):
    command = [sys.executable, sandbox.path / "loaders.py", sandbox.path, "2"]
    subprocess.run(command, env={**os.environ, "GLOO_SOCKET_IFNAME": "lo"}, check=True, timeout=200)
    for kind in loaders.KINDS:
        settings = recipe(kind, 2, prefetch=1)
        sandbox.train("ring", *settings, "protocol.name=allreduce_sgd", out=kind, threads=2)
        assert_close(sandbox.weights(kind), load_file(sandbox.path / f"{kind}-0.safetensors"))


@pytest.mark.parametrize("kind", ["by_length", "stream"])
@pytest.mark.long
def test_local_epochs_are_passes_over_private_data(sandbox, kind):
    # The task of a stream has no function of the node id.
    private = [f"data.node_sizes=[{loaders.SIZE}]"] if kind != "stream" else []
    protocol = "protocol={name='fedavg', local_epochs=1}"
    sandbox.train("ring", *recipe(kind, 1), f"training.rounds={loaders.EPOCHS}", protocol, *private)
    assert_close(sandbox.weights(node=1), loaders.train(kind))


@pytest.mark.parametrize(
    ("sampler", "settings"),
    [
        (False, ["training.accumulation_steps=2"]),
        (True, [FEDAVG, "training.rounds=6"]),
        (
            True,
            [
                "membership={data='redistribute', failure_timeout='20ms'}",
                "compute.step_time=10ms",
                "fault=[{kind='restart', node=1, at='25ms', duration='90ms'}]",
                "training.epochs=10",
            ],
        ),
    ],
    ids=["peers", "clients", "resharding"],
)
@pytest.mark.matrix(3)
def test_prefetching_keeps_the_bits_and_leaves_no_process(sandbox, sampler, settings):
    node = 3 if FEDAVG in settings else 0
    sandbox.train("ring", task("augmented", sampler=sampler), *settings)
    sandbox.train(
        "ring", task("augmented", sampler=sampler, prefetch=2), *settings, out="ahead", threads=2
    )
    assert_close(sandbox.weights("ahead", node), sandbox.weights(node=node), atol=0, rtol=0)
    readers = [file.name.removeprefix("reader-") for file in sandbox.path.glob("reader-*")]
    # One executor in the first run; in the second, two executors with two prefetching processes
    # each.
    assert len(readers) == 1 + 2 * (1 + 2)
    assert not any(Path("/proc", pid).exists() for pid in readers)


@pytest.mark.parametrize("prefetch", [1, 0])
@pytest.mark.matrix(2)
def test_a_resumed_stream_neither_repeats_nor_skips(sandbox, prefetch):
    settings = task("endless", prefetch=prefetch), "training.accumulation_steps=2"
    sandbox.train("ring", *settings, "training.steps=8", "recording.snapshot_every=3steps")
    (sandbox.path / "seen").unlink()
    sandbox.command("resume", "out", "--trust", "--threads=2", "--set=training.steps=12")
    # An extension starts before the last three steps. That snapshot has the gradient of step 4.
    assert seen_by_node_1(sandbox) == list(range(4 * 2 * 4, 12 * 2 * 4))


@pytest.mark.parametrize("kind", loaders.KINDS)
@pytest.mark.long
def test_a_fork_continues_within_an_epoch(sandbox, kind):
    sandbox.train("ring", *recipe(kind, 3, prefetch=1), "recording.snapshot_every=2steps")
    sandbox.command("fork", "out/run.caps", "--at=50", "--out=fork", "--trust", "--threads=2")
    assert_same_bits(sandbox, "fork")
    sandbox.command("replay", "out/run.caps", "--verify", "--trust")


@pytest.mark.parametrize(
    "settings",
    [
        ["fault=[{kind='restart', node=1, at='35ms', duration='100ms'}]", "training.steps=30"],
        ["fault=[{kind='join', node=1, at='50ms'}]", "training.steps=30"],
        [FEDAVG, "training.rounds=10"],
        # With momentum, the run is unstable, and may read the batches of an abnormal value again.
        ["protocol={name='async_sgd', servers=2}", "training.steps=20", "optimizer.momentum=0"],
    ],
    ids=["restart", "join", "clients", "servers"],
)
@pytest.mark.matrix(4)
def test_a_node_continues_its_stream_after_an_absence(sandbox, settings):
    settings = [task("endless"), "compute.step_time=10ms", *settings]
    # A snapshot amid local steps computes a batch again, and the task would log it twice.
    sandbox.train("ring", *settings, "recording.level=off", threads=2)
    seen = seen_by_node_1(sandbox)
    assert seen == list(range(len(seen)))
    assert 4 * 4 < len(seen) < 30 * 4
    sandbox.train("ring", *settings, threads=2, out="recorded")
    assert_same_bits(sandbox, "recorded")


@pytest.mark.matrix(2)
@pytest.mark.parametrize("protocol", ["dsgd", "sync_sgd"])
def test_a_restarted_process_continues_its_stream(sandbox, protocol):
    settings = [task("endless"), f"protocol.name={protocol}", "optimizer.momentum=0"]
    settings += ["training.steps=100000", "compute.delay=50ms"]
    # Node 1 has a process of its own.
    processes = 3 if protocol == "dsgd" else 4
    flags = ["--scenario=ring.toml", "--out=out", f"--processes={processes}", "--threads=1"]
    (sandbox.path / "seen").touch()
    with running(sandbox, *flags, *(f"--set={setting}" for setting in settings)) as run:
        wait_for(lambda: len(seen_by_node_1(sandbox)) > 40, run)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        wait_for(lambda: "node 1 begins in view" in log_of(sandbox), run)
        count = len(seen_by_node_1(sandbox))
        wait_for(lambda: len(seen_by_node_1(sandbox)) > count + 40, run)
    seen = seen_by_node_1(sandbox)
    assert set(seen) == set(range(max(seen) + 1))
    # It repeats the steps that it had not reported, but does not start again.
    assert seen.count(0) == 1


@pytest.mark.long
def test_a_snapshot_of_a_lost_or_restarted_node_keeps_its_stream_position(sandbox):
    # The fault keeps the restarted node from drawing a batch.
    fault = "fault=[{kind='restart', node=1, at='5s', duration='20s'}]"
    settings = [task("endless"), "training.steps=3000", "compute.delay=50ms", fault]
    settings += ["recording.snapshot_every=3steps"]
    flags = ["--scenario=ring.toml", "--out=out", "--processes=3", "--threads=1"]
    with running(sandbox, *flags, *(f"--set={setting}" for setting in settings)) as run:
        wait_for(lambda: "view 1" in log_of(sandbox), run)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        wait_for_snapshots(sandbox, run, 3, count=100)
    sandbox.command("merge", *sorted(sandbox.path.glob("out/part-*.caps")), "--out=out/run.caps")
    recording = sandbox.path / "out/run.caps"
    states = "SELECT DISTINCT sequence + 1 FROM snapshot WHERE kind = 'node'"
    while_lost = query(recording, f"{states} AND length(bytes) = 10")
    after_restart = min(event for event in query(recording, states) if event > max(while_lost))
    for at in [min(while_lost), after_restart]:
        (sandbox.path / "seen").write_text("")
        flags = [f"--at={at}", f"--out=fork{at}", "--trust", "--threads=1"]
        with running(sandbox, "fork", "out/run.caps", *flags) as run:
            wait_for(lambda: seen_by_node_1(sandbox), run)
        assert seen_by_node_1(sandbox)[0] > 0


@pytest.mark.long
def test_a_late_node_replays_its_stream_from_the_beginning(sandbox):
    settings = [task("endless"), "training.steps=100", "clock.kind=real", "compute.delay=50ms"]
    sandbox.train("ring", *settings, "fault=[{kind='join', node=1, at='2s'}]", threads=2)
    assert seen_by_node_1(sandbox)[0] == 0
    sandbox.command("replay", "out/run.caps", "--verify", "--trust")


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ([], "stream without __len__; set training.steps instead"),
        (["protocol.name=fedavg", "training.rounds=2"], "set protocol.local_steps instead"),
        (["training.steps=2", "data.validation=1"], "data.validation: the samples of a stream"),
        (["training.steps=2", "membership.data=redistribute"], "a stream cannot move"),
    ],
)
@pytest.mark.matrix(4)
def test_keys_that_need_a_length_or_indices_are_refused(sandbox, settings, message):
    assert message in sandbox.train("ring", task("endless"), *settings, code=2)


STEPS = "training.steps=2"
BY_EPOCH = "lr_schedule={kind='exponential', unit='epoch'}"
PER_NODE = task("endless", per_node=True)
PRIVATE_SAMPLER = [task("make_task", kind="weighted"), f"data.node_sizes={[loaders.SIZE] * 3}"]


@pytest.mark.parametrize(
    ("settings", "advice"),
    [
        ([PER_NODE, FEDAVG, "training.rounds=1"], 'protocol.weighting = "uniform"'),
        ([PER_NODE, "protocol.name=diloco", "protocol.servers=1", STEPS], "protocol.weighting"),
        ([task("endless"), STEPS, BY_EPOCH], "lr_schedule.unit"),
        ([task("scheduled_by_epoch"), STEPS], "Task.scheduler_interval"),
        ([*PRIVATE_SAMPLER, STEPS, BY_EPOCH], "lr_schedule.unit"),
        ([task("endless"), STEPS, "checkpoint.every=1"], 'checkpoint.every = "100 steps"'),
        ([task("endless"), STEPS, "stopping.patience=1"], 'evaluation.every = "100 steps"'),
        ([*PRIVATE_SAMPLER, STEPS, "evaluation.every=2"], 'evaluation.every = "100 steps"'),
        (
            [task("endless"), STEPS, "recording.snapshot_every=2"],
            'recording.snapshot_every = "100 steps"',
        ),
    ],
)
@pytest.mark.matrix(3)
def test_no_result_depends_on_an_unknown_length(sandbox, settings, advice):
    assert f"set {advice}" in sandbox.train("ring", *settings, code=2)


@pytest.mark.long
def test_streams_without_a_length_can_be_weighted_equally(sandbox):
    settings = PER_NODE, FEDAVG, "training.rounds=1", "protocol.weighting=uniform"
    assert "has no effect" not in sandbox.train("ring", *settings)


@pytest.mark.parametrize(("kind", "samples"), [("weighted", 26), ("stream", loaders.SIZE)])
@pytest.mark.long
def test_batches_beyond_a_pass_get_a_warning(sandbox, kind, samples):
    settings = "training={batch_size=30, accumulation_steps=2}"
    output = sandbox.train("ring", *recipe(kind, 1), settings)
    assert f"no node has more than {samples} samples" in output
    assert "mini-batches per epoch (1)" in output


@pytest.mark.long
def test_check_describes_streams(sandbox):
    settings = task("endless"), "training.steps=2", "partition.kind=dirichlet"
    output = sandbox.command(
        "check", "ring.toml", "--trust", *(f"--set={setting}" for setting in settings)
    )
    assert "node 2: a stream of an unknown number of samples" in output
    assert "has no effect: Task.train is a stream" in output
    assert "evaluations are 1000 steps apart" in output
    assert "epochs of" not in output


@pytest.mark.long
def test_epochs_of_different_lengths(sandbox):
    assert "1 batches in epoch 1 but 2 in epoch 2" in sandbox.check("ring", task("growing"))
    assert "equally long" not in sandbox.train("ring", task("growing"))
    protocol = "protocol={name='fedavg', local_epochs=1}"
    sandbox.train("ring", task("growing"), protocol, "training.rounds=3", out="rounds")
    assert [
        row["train_samples"] for row in sandbox.metrics("rounds") if row["node"] == "0"
    ] == list("123")
