"""Reproducibility of Python tasks, and the commands that open their recordings.

The task of ring.toml prints "options:" when it is loaded. The output of a command therefore shows
whether it has executed the task's code, and in how many executors.
"""

import csv
import json
import shutil

import pytest
from torch.testing import assert_close

from conftest import reserved_address


@pytest.fixture(scope="module")
def recorded(shared_sandbox):
    shared_sandbox.train("ring")
    return shared_sandbox


def assert_same_bits(sandbox, out):
    assert_close(sandbox.weights(out), sandbox.weights(), atol=0, rtol=0)


def test_results_do_not_depend_on_the_executor_count(recorded):
    assert recorded.train("ring", out="two", threads=2).count("options:") == 2
    assert_same_bits(recorded, "two")
    assert [row["test_loss"] for row in recorded.metrics("two")] == [
        row["test_loss"] for row in recorded.metrics()
    ]


def test_peers_do_not_average_counters(recorded):
    recorded.train("ring", "protocol.name=ad_psgd", "nodes.count=2", out="pairs")
    assert recorded.weights()["1.num_batches_tracked"] == 6
    assert recorded.weights("pairs")["1.num_batches_tracked"] == 9


def test_a_joining_peer_continues_the_counters_of_its_donor(recorded):
    recorded.train("ring", "fault=[{kind='join', node=2, at='25ms'}]", out="joined")
    donor, joiner = (recorded.weights("joined", node)["1.num_batches_tracked"] for node in (0, 2))
    assert joiner == donor == 6


@pytest.mark.parametrize("protocol", ["dsgd", "ad_psgd"])
@pytest.mark.matrix(2)
def test_peers_do_not_spread_an_initial_infinity(sandbox, protocol):
    sandbox.train("ring", "task.python=small.py:observed", f"protocol.name={protocol}")
    assert all(sandbox.weights(node=node)["4.min_val"].isfinite() for node in range(3))


def test_a_fork_restores_all_state_of_a_model(sandbox):
    sandbox.train("ring", "task.python=quirks.py:make_task", "recording.snapshot_every=1")
    sandbox.command("fork", "out/run.caps", "--at=50", "--out=fork", "--trust", "--threads=2")
    assert_same_bits(sandbox, "fork")


def test_evaluate_reproduces_the_test_loss(recorded):
    output = recorded.command("evaluate", "out/0.safetensors", "--trust", "--threads=1", "--json")
    last = [row for row in recorded.metrics() if row["node"] == "0"][-1]
    (result,) = json.loads(output.removeprefix("options: {}"))["files"]
    assert result["loss"] == pytest.approx(float(last["test_loss"]))


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("fork out/run.caps --at=5", 2),
        ("replay out/run.caps --verify", 2),
        ("evaluate out", 2),
        ("landscape out", 2),
        ("report out", 0),
        ("replay out/run.caps --command=step", 0),
    ],
)
def test_no_code_runs_without_trust(recorded, command, code):
    output = recorded.command(*command.split(), code=code)
    assert "options:" not in output
    assert code == 0 or "pass --trust" in output


@pytest.mark.long
def test_a_study_does_not_resume_a_foreign_recording(recorded):
    (recorded.path / "built_in.toml").write_text("""
        data = {name = "synthetic", train = 30, test = 10, height = 2, width = 2}
        model.name = "logistic"
        training.epochs = 1
        recording.level = "events"
    """)
    (recorded.path / "a.study.toml").write_text("""
        base = "built_in.toml"
        seeds = [1]
        metric = "mean_test_acc"
    """)
    command = "study", "a.study.toml", "--out=study"
    recorded.command(*command)
    (summary,) = recorded.path.glob("study/**/seed-1/summary.json")
    summary.unlink()
    shutil.copy(recorded.path / "out/run.caps", summary.parent)
    assert "options:" not in recorded.command(*command)
    assert summary.exists()


def test_changed_code_is_refused_without_a_copy(sandbox):
    (sandbox.path / "outer.py").write_text("from small import make_task\n")
    sandbox.train("ring", "task.python=outer.py:make_task")
    shutil.rmtree(sandbox.path / "out/sources")
    for name, code, message in [("small.py", 3, "has changed"), ("outer.py", 2, "SHA-256")]:
        with open(sandbox.path / name, "a") as file:
            file.write("edited = True\n")
        assert message in sandbox.command("fork", "out/run.caps", "--at=5", "--trust", code=code)


@pytest.fixture
def address():
    with reserved_address() as result:
        yield result


@pytest.mark.long
def test_two_hosts_compute_the_same_weights(recorded, address):
    (recorded.path / "hosts.toml").write_text(f'listen = "{address}"\nhost = [{{name = "b"}}]')
    recorded.command("cluster", "init", "cluster", "--name=head")
    token = recorded.command("cluster", "add", "b", "--identity=cluster")
    (recorded.path / "token").write_text(token)
    join = "join", address, "--token-file=token", "--identity=b", "--once", "--threads=1"
    with recorded.start(*join, "--allow-code=.", "--allow-read=.") as agent:
        try:
            recorded.train("ring", out="hosts", flags=["--hosts=hosts.toml", "--clock=real"])
            assert "options:" in agent.communicate(timeout=60)[0]
        finally:
            agent.kill()
    assert_same_bits(recorded, "hosts")


@pytest.mark.long
def test_a_study_varies_task_options_and_reuses_finished_runs(sandbox):
    (sandbox.path / "base.toml").write_text("""
        nodes.count = 2
        task.python = "small.py:per_node"
        training = {batch_size = 4, epochs = 1}
    """)
    (sandbox.path / "a.study.toml").write_text("""
        base = "base.toml"
        seeds = [1]
        metric = "mean_train_loss"
        methods.single = {task.options.dtype = "float32"}
        methods.double = {task.options.dtype = "float64"}
    """)

    def run_study():
        sandbox.command("study", "a.study.toml", "--out=study", "--threads=1")
        return {
            file.parent: file.stat().st_mtime_ns
            for file in sandbox.path.glob("study/**/metrics.csv")
        }

    runs = run_study()
    assert {float(sandbox.metrics(folder)[-1]["train_bytes"]) for folder in runs} == {4, 8}
    assert run_study() == runs


def test_the_center_of_a_landscape_has_the_test_loss(recorded):
    options = "--grid=3 --range=-1:1 --directions=random --trajectory=0 --split=test"
    recorded.command("landscape", "out", "--out=plane", "--trust", "--threads=1", *options.split())
    with open(recorded.path / "plane/grid.csv") as file:
        losses = [float(row["loss"]) for row in csv.DictReader(file)]
    last = [row for row in recorded.metrics() if row["node"] == "0"][-1]
    assert len(set(losses)) == 9
    assert losses[4] == pytest.approx(float(last["test_loss"]))
