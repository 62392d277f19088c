"""A run that a scheduler stops saves its weights, and `resume` continues at the stop."""

import contextlib
import json
import random
import re
import signal
import sqlite3
import subprocess
import time
from pathlib import Path

import psutil
import pytest

from faults.test_recovery import results, wait_for

# Nothing but the stop causes a snapshot on the virtual clock: an epoch is longer than the run, and
# there is one evaluation.
SCENARIO = """
nodes.count = 3
training.batch_size = 4
optimizer = { lr = 0.01, momentum = 0.9 }
report.html = false
"""
MODELS = {
    "built-in": [
        "data={name='synthetic', height=4, width=4, train=120000, test=20}",
        "model={name='mlp', hidden=[64]}",
    ],
    "task": ["task.python=stoppable.py:task"],
}
TASK = """
import os, pathlib, time
import torch
import caps_runtime as caps

def wait_while(name):
    while os.path.exists(name):
        pathlib.Path("waiting").touch()
        time.sleep(0.02)

def loss(model, batch):
    wait_while("block gradients")
    return torch.nn.functional.cross_entropy(model(batch[0]), batch[1])

def task():
    with open("loads", "a") as file:
        file.write(".")
    inputs = torch.randn(120000, 4)
    data = torch.utils.data.TensorDataset(inputs, (inputs[:, 0] > 0).long())
    model = torch.nn.Sequential(torch.nn.Linear(4, 8), torch.nn.Dropout(0.1), torch.nn.Linear(8, 2))
    return caps.Task(model, data, loss=loss, prefetch=int(os.path.exists("prefetch")))

def node_2_blocks():
    def data(node):
        return torch.utils.data.TensorDataset(torch.full((8, 1), float(node)))

    def loss(model, batch):
        if batch[0][0] == 2:
            wait_while("block gradients")
        return model(batch[0]).square().mean()

    return caps.Task(torch.nn.Linear(1, 1), data, loss=loss)
"""
#: Slurm's default time between SIGTERM and SIGKILL, in seconds.
KILL_WAIT = 30
#: Counts the gradients between the last run snapshot and the stop, which `resume` must repeat.
LOST_GRADIENTS = """SELECT count(*) FROM event WHERE kind = 'gradient_ready'
    AND sequence > (SELECT coalesce(max(sequence), 0) FROM snapshot WHERE kind = 'run')
    AND sequence < (SELECT min(sequence) FROM event WHERE kind = 'stop')"""
ROUNDS = "protocol.local_steps=10"
#: One protocol of each family, and whether the order of messages leaves its result unchanged.
FAMILIES = {
    "diloco": ([ROUNDS], True),
    "dsgd": (["link.latency=1ms", "link.jitter=1ms"], True),
    "pdmm_sgd": (["communication.mode=async", "optimizer.momentum=0"], False),
    "allreduce_sgd": ([], True),
    "sync_sgd": ([], True),
    "async_sgd": ([], False),
    "fedavg": ([ROUNDS], True),
}
PLACEMENTS = {
    "virtual": [],
    "real": ["--clock=real"],
    "processes": ["--clock=real", "--processes=2"],
}


@pytest.fixture
def job(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "stoppable.py").write_text(TASK)
    yield sandbox
    # The runs are endless, so a failed test must not leave one behind.
    for child in psutil.Process().children():
        with contextlib.suppress(psutil.Error):
            if child.cwd() == str(sandbox.path) and "--threads=1" in child.cmdline():
                child.kill()


def query(recording, sql):
    with contextlib.closing(sqlite3.connect(f"file:{recording}?mode=ro", uri=True)) as database:
        return database.execute(sql).fetchall()


def start(job, *settings, flags=()):
    overrides = [f"--set={setting}" for setting in settings]
    return job.start("--scenario=s.toml", "--out=out", "--threads=1", *flags, *overrides)


def query_parts(job, sql):
    """Returns the first column of a query on each readable part of the running recording."""
    values = []
    for file in (job.path / "out").glob("*.caps"):
        with contextlib.suppress(sqlite3.Error):
            values += [row[0] for row in query(file, sql)]
    return values


def recorded_steps(job):
    return max([0, *query_parts(job, "SELECT coalesce(max(node_step), 0) FROM event")])


def terminate_all(job, run):
    """Sends SIGTERM to every process of the run, including its executors, as a scheduler does."""
    if run.poll() is not None:
        return
    own = {run.pid, *(child.pid for child in psutil.Process(run.pid).children(recursive=True))}
    # The executors descend from the tests' fork server. Their supervisors are named after the run.
    for process in psutil.process_iter(["name"]):
        if re.fullmatch(r"caps:\d+", process.info["name"]) and int(process.info["name"][5:]) in own:
            with contextlib.suppress(psutil.NoSuchProcess):
                own |= {process.pid, *(child.pid for child in process.children(recursive=True))}
    for pid in own:
        with contextlib.suppress(psutil.NoSuchProcess):
            psutil.Process(pid).send_signal(signal.SIGTERM)


def weight_files(job, out="out"):
    return {file.name: file.read_bytes() for file in (job.path / out).glob("*.safetensors")}


def summary(job):
    return json.loads((job.path / "out/summary.json").read_text())


@pytest.mark.long
@pytest.mark.parametrize("placement", PLACEMENTS)
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("family", FAMILIES)
def test_resume_continues_at_the_stop(job, family, model, placement):
    options, is_repeatable = FAMILIES[family]
    settings = [f"protocol.name={family}", *options, *MODELS[model]]
    if family == "fedavg":
        settings += ["training.rounds=10000", "evaluation.every=10000"]
    else:
        settings += ["training.steps=100000", "evaluation.every=100000steps"]
    # The run cannot end before it is stopped.
    run = start(job, *settings, flags=PLACEMENTS[placement])
    wait_for(lambda: recorded_steps(job) > 25, run)
    terminate_all(job, run)
    code, output = job.finish(run)
    assert code == 130, output
    assert weight_files(job)
    assert not [text for text in summary(job)["warnings"] if "weights" in text]
    assert "executor" not in output
    recording = job.path / "out/run.caps"
    ((stop,),) = query(recording, "SELECT min(sequence) FROM event WHERE kind = 'stop'")
    ((saved,),) = query(recording, "SELECT max(sequence) FROM snapshot WHERE kind = 'run'")
    assert saved == stop - 1
    step = int(
        re.search(r"resume out(?: --trust)?` continues after (?:step|round) (\d+)", output)[1]
    )
    assert step > 0

    # Resume, and stop a second time. Both are part of a run that is then repeated without stops.
    flags = [flag for flag in PLACEMENTS[placement] if flag != "--clock=real"]
    before = recorded_steps(job)
    run = job.start("resume", "out", "--threads=1", "--trust", *flags)
    wait_for(lambda: recorded_steps(job) > before + 25, run)
    terminate_all(job, run)
    code, output = job.finish(run)
    assert code == 130, output
    assert f"resuming from the run snapshot after event {saved} of {saved}" in output
    job.command("replay", "--verify", "--trust", "out")
    if placement == "virtual" or is_repeatable:
        assert_same_updates(job, settings, placement)


@pytest.mark.long
@pytest.mark.parametrize("placement", PLACEMENTS)
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("family", FAMILIES)
def test_stops_at_random_times_lose_nothing(job, family, model, placement):
    """A job is stopped twice, at any time from its first event to its last output, and requeued."""
    options, is_repeatable = FAMILIES[family]
    settings = [f"protocol.name={family}", *options, *MODELS[model]]
    if family == "fedavg":
        settings += ["training.rounds=30", "evaluation.every=7"]
    else:
        settings += ["training.steps=300", "evaluation.every=70steps"]
    job.train("s", *settings, out="undisturbed")
    expected = results(job, "undisturbed")
    seconds = json.loads((job.path / "undisturbed/summary.json").read_text())["wall_seconds"]
    if placement != "virtual":
        settings.append("compute.delay=3ms")
        seconds += 1

    log = job.path / "out/log.txt"
    run = start(job, *settings, flags=PLACEMENTS[placement])
    wait_for(lambda: run.poll() == 0 or (log.exists() and "nodes start" in log.read_text()), run)
    flags = [flag for flag in PLACEMENTS[placement] if flag != "--clock=real"]
    # The second signal may also arrive while `resume` loads the run.
    for delay in random.uniform(0, seconds), random.uniform(0, seconds + 1):
        print(f"SIGTERM after {delay:.3f} s")
        time.sleep(delay)
        terminate_all(job, run)
        with contextlib.suppress(subprocess.TimeoutExpired):
            run.wait(KILL_WAIT)
        run.kill()
        code, output = job.finish(run)
        print(output)
        assert code in (0, 130, -signal.SIGTERM)
        assert weight_files(job)
        if code == 0:
            break
        if "status: interrupted" in output:
            assert query(job.path / "out/run.caps", LOST_GRADIENTS) == [(0,)]
        run = job.start("resume", "out", "--threads=1", "--trust", *flags)
    else:
        code, output = job.finish(run)
        assert code == 0, output
    assert summary(job)["status"] == "ok"
    if placement == "virtual":
        assert results(job, "out") == expected
    elif is_repeatable:
        for file in expected[0]:
            found, wanted = (job.weights(out, Path(file).stem) for out in ("out", "undisturbed"))
            assert all(value.equal(wanted[name]) for name, value in found.items())


def assert_same_updates(job, settings, placement):
    """Compares the gradients of the stopped run with those of an undisturbed simulation."""
    sql = """SELECT destination, node_step, digest FROM event
             WHERE kind = 'gradient_ready' ORDER BY destination, sequence"""
    if placement == "virtual":
        sql = """SELECT time, source, destination, kind, digest, state FROM event
                 WHERE kind != 'stop' ORDER BY sequence"""
    found = query(job.path / "out/run.caps", sql)
    steps = recorded_steps(job)
    (job.path / "out").rename(job.path / "stopped")
    run = start(job, *settings)
    wait_for(lambda: recorded_steps(job) > steps + 25, run)
    run.terminate()
    job.finish(run)
    expected = query(job.path / "out/run.caps", sql)
    if placement == "virtual":
        assert found == expected[: len(found)]
    else:
        # The step at which a gradient is seen depends on the order of messages.
        for node in {row[0] for row in found}:
            digests = [[row[2] for row in rows if row[0] == node] for rows in (found, expected)]
            assert digests[0] == digests[1][: len(digests[0])]


@pytest.mark.parametrize("placement", PLACEMENTS)
@pytest.mark.matrix(3)
def test_the_weights_wait_for_no_gradient_and_no_task_is_loaded_again(job, placement):
    (job.path / "prefetch").touch()
    run = start(job, *MODELS["task"], "training.steps=100000", flags=PLACEMENTS[placement])
    wait_for(lambda: recorded_steps(job) > 5, run)
    loads = (job.path / "loads").read_text()
    block = job.path / "block gradients"
    # A simulation handles one event at a time, so it must wait for the gradient that is due.
    if placement != "virtual":
        block.touch()
        wait_for((job.path / "waiting").exists, run)
        time.sleep(2)  # a snapshot by elapsed time may begin, and wait for the gradient too
    terminate_all(job, run)
    wait_for(lambda: len(weight_files(job)) == 3 or run.poll() == 130, run)
    block.unlink(missing_ok=True)
    code, output = job.finish(run)
    assert code == 130, output
    assert len(weight_files(job)) == 3
    assert (job.path / "loads").read_text() == loads
    assert "continues after step" in output


def test_a_stop_within_the_first_step_is_resumed(job):
    """Two nodes have used their optimizers, and wait for the message of the slowest node."""
    settings = ["task.python=stoppable.py:node_2_blocks", "protocol={name='dsgd', mix='fresh'}"]
    settings += [
        "nodes.count=4",
        "node=[{id=2, slowdown=2}, {id=3, slowdown=3}]",
        "training.steps=3",
    ]
    job.train("s", *settings, out="undisturbed")
    (job.path / "block gradients").touch()
    run = start(job, *settings)
    wait_for((job.path / "waiting").exists, run)
    run.terminate()
    (job.path / "block gradients").unlink()
    assert job.finish(run)[0] == 130
    kinds = query_parts(job, "SELECT kind FROM event")
    assert kinds.count("gradient_ready") >= 2
    job.command("resume", "out", "--trust")
    assert weight_files(job) == weight_files(job, "undisturbed")


def test_the_weights_stay_while_a_resumed_run_catches_up(job):
    run = start(job, *MODELS["task"], "training.steps=100000")
    wait_for(lambda: recorded_steps(job) > 5, run)
    run.terminate()
    job.finish(run)
    stopped = weight_files(job)
    (job.path / "block gradients").touch()
    run = job.start("resume", "out", "--threads=1", "--trust", "--from-start")
    wait_for((job.path / "waiting").exists, run)
    run.kill()
    (job.path / "block gradients").unlink()
    job.finish(run)
    assert len(stopped) == 3 and weight_files(job) == stopped


@pytest.mark.matrix(7)
@pytest.mark.parametrize(
    "link", ["link.latency=1000s", "link.bandwidth=1B/s", "network.uplink=8bit/s"]
)
@pytest.mark.parametrize("processes", [1, 3])
def test_a_stop_does_not_wait_for_emulated_links(job, processes, link):
    """No message arrives, so several snapshots also follow the same event."""
    settings = [*MODELS["built-in"], "training.steps=4", "communication.timeout=1000h"]
    run = start(job, *settings, link, flags=["--clock=real", f"--processes={processes}"])
    senders = "SELECT destination FROM event WHERE kind = 'gradient_ready'"
    wait_for(lambda: len(set(query_parts(job, senders))) == 3, run)
    time.sleep(1)  # snapshots by elapsed time may precede that of the stop
    run.terminate()
    code, output = job.finish(run)
    assert code == 130, output
    ((stop,),) = query(
        job.path / "out/run.caps", "SELECT min(sequence) FROM event WHERE kind = 'stop'"
    )
    job.command("replay", "--verify", "out")
    run = job.start("resume", "out", "--threads=1")
    # A restored message is due at once, and the next ones are delayed again.
    delivered = "SELECT count(*) FROM event WHERE source NOT IN (destination, -1)"

    def has_delivered():
        with contextlib.suppress(sqlite3.Error):
            return query(job.path / "out/run.caps", delivered)[0][0] >= 6

    wait_for(has_delivered, run)
    run.terminate()
    assert f"snapshot after event {stop - 1} of {stop - 1}" in job.finish(run)[1]


@pytest.mark.parametrize("processes", [1, 2])
@pytest.mark.matrix(2)
def test_a_killed_run_has_snapshots_by_elapsed_time(job, processes):
    """The run sends nothing, and completes neither a round nor an epoch."""
    settings = "protocol.name=diloco", "protocol.local_steps=50000", "training.steps=100000"
    flags = ["--clock=real", f"--processes={processes}"]
    run = start(job, *MODELS["built-in"], *settings, "compute.delay=5ms", flags=flags)
    head = job.path / "out" / ("run.caps" if processes == 1 else "part-2.caps")

    def has_snapshots():
        with contextlib.suppress(sqlite3.Error):
            return len(query(head, "SELECT id FROM snapshot WHERE kind = 'run'")) >= 2

    wait_for(has_snapshots, run)
    run.terminate()
    job.finish(run)


def test_a_run_without_events_says_that_it_cannot_continue(job):
    run = start(job, *MODELS["built-in"], "training.steps=10000000", flags=["--record=metrics"])
    log = job.path / "out/log.txt"
    wait_for(lambda: log.exists() and "all nodes start" in log.read_text(), run)
    run.terminate()
    code, output = job.finish(run)
    assert code == 130
    assert "would start from the beginning" in output
    assert len(weight_files(job)) == 3


def test_a_failed_run_saves_the_newest_weights_that_it_has(job):
    crashes = ", ".join(f"{{kind='crash', node={node}, at='255ms'}}" for node in range(3))
    settings = [*MODELS["built-in"], "compute.step_time=10ms", "evaluation.every=10steps"]
    job.train("s", *settings, "training.steps=100", f"fault=[{crashes}]", code=5)
    assert (
        "the run ended without the final weights of node 2; 2.safetensors has those after step 20"
        in summary(job)["warnings"]
    )
    job.train("s", *settings, "training.steps=20", out="short")
    for node in range(3):
        expected = job.weights("short", node)
        assert all(value.equal(expected[name]) for name, value in job.weights("out", node).items())
