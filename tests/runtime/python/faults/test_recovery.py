"""Run snapshots under elastic membership, resuming in processes, and non-finite updates."""

import contextlib
import json
import os
import signal
import sqlite3
import time
from pathlib import Path

import psutil
import pytest

from conftest import matrix_cases

ROUNDS = ["protocol.local_steps=3"]
PROTOCOLS = {
    "dsgd": [],
    "dsgd compressed": ["protocol.compressor=top_k", "link.latency=3ms", "link.jitter=2ms"],
    "dsgd redistributed": ["membership.data=redistribute", "membership.state_from=file"],
    "dsgd async": ["communication.mode=async", "communication.timeout=adaptive"],
    "gossip_sgd": ["communication.mode=overlap"],
    "pdmm_sgd": [],
    "admm_sgd": [],
    "pdmm_isvr": [],
    "admm_isvr": ["protocol.piw=1"],
    "c_admm": [],
    "push_sum": [],
    "choco_sgd": [],
    "d_squared": ["topology.lazy=true"],
    "exact_diffusion": [],
    "gradient_tracking": [],
    "sparta": [],
    "ad_psgd": [],
    "allreduce_sgd": ["optimizer.momentum=0.9", "link.latency=1ms", "link.jitter=1ms"],
    "local_sgd": ROUNDS,
    "diloco ring": [*ROUNDS, "protocol.collective=ring", "link.latency=1ms"],
    "diloco": ROUNDS,
    "diloco served": [*ROUNDS, "protocol.servers=1", "protocol.min_workers=1"],
    "slowmo": ROUNDS,
    "demo": ["link.latency=1ms"],
    "sparseloco": [*ROUNDS, "link.latency=1ms"],
    "noloco": [*ROUNDS, "topology.kind=full", "communication.kind=random_matching"],
    "streaming_diloco": ROUNDS,
    "async_diloco": ROUNDS,
    "easgd": ROUNDS,
    "sync_sgd": [],
    "async_sgd": [],
}
FAULTS = """fault=[
  {kind="join", node=4, at="130ms"},
  {kind="restart", node=1, at="50ms", duration="170ms"},
  {kind="pause", node=2, at="240ms", duration="40ms"},
  {kind="partition", link=[0, 1], at="340ms", duration="40ms"},
  {kind="leave", node=3, at="430ms"}]"""

FIRST_SNAPSHOT = "SELECT min(sequence) FROM snapshot WHERE kind = 'run'"


def protocol(name):
    return [f"protocol.name={name.split()[0]}", *PROTOCOLS[name]]


def query(recording, sql):
    with contextlib.closing(sqlite3.connect(f"file:{recording}?mode=ro", uri=True)) as database:
        return [row[0] for row in database.execute(sql)]


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


def log_of(sandbox):
    with contextlib.suppress(FileNotFoundError):
        return (sandbox.path / "out" / "log.txt").read_text()
    return ""


def results(sandbox, out):
    """Returns the weight files, and the metrics without wall times."""
    weights = {
        file.name: file.read_bytes() for file in (sandbox.path / out).glob("[0-9]*.safetensors")
    }
    assert weights
    return weights, [{**row, "wall_time": None} for row in sandbox.metrics(out)]


def wait_for(condition, run):
    deadline = time.monotonic() + 120
    while not condition():
        assert run.poll() is None, run.stdout.read()
        assert time.monotonic() < deadline
        time.sleep(0.02)


def stored_snapshots(sandbox, processes):
    """Counts the run snapshots that the head has committed since it started."""
    part = sandbox.path / "out" / f"part-{processes}.caps"
    sql = "SELECT id FROM snapshot WHERE kind IN ('run', 'reference') AND epoch > 0"
    try:
        return len(query(part, sql))
    except sqlite3.Error:
        return 0


def wait_for_snapshots(sandbox, run, processes, count=2):
    before = stored_snapshots(sandbox, processes)
    wait_for(lambda: stored_snapshots(sandbox, processes) >= before + count, run)


def wait_for_events(sandbox, run, process=0):
    """Waits until a process has committed two transactions with events to its recording part.

    Each process commits at its own pace, so the head's snapshots do not imply this.
    """
    part = sandbox.path / "out" / f"part-{process}.caps"

    def has_events():
        with contextlib.suppress(sqlite3.Error):
            return len(query(part, "SELECT DISTINCT events FROM seal WHERE events > 0")) >= 2

    wait_for(has_events, run)


def node_processes_of(run):
    """Returns the PIDs in the order of their creation, even if they have wrapped around."""
    processes = psutil.process_iter(["ppid", "name"])
    found = [
        process.pid
        for process in processes
        if process.info == {"ppid": run.pid, "name": "caps_runtime"}
    ]
    pid_max = int(Path("/proc/sys/kernel/pid_max").read_text())
    return sorted(found, key=lambda pid: (pid - run.pid) % pid_max)


def has_exited(pid):
    """A zombie counts only after its other threads have ended, because they keep its files open."""
    with contextlib.suppress(psutil.NoSuchProcess):
        process = psutil.Process(pid)
        return process.status() == psutil.STATUS_ZOMBIE and process.num_threads() <= 1
    return True


@contextlib.contextmanager
def running(sandbox, *arguments):
    """Kills the program at the end of the block, and waits for its node processes to exit."""
    with sandbox.start(*arguments, "--quiet") as run:
        try:
            yield run
        finally:
            node_pids = node_processes_of(run)
            run.kill()
            run.communicate()
            deadline = time.monotonic() + 60
            while not all(map(has_exited, node_pids)) and time.monotonic() < deadline:
                time.sleep(0.02)


def in_processes(settings):
    """Returns the arguments that run tiny.toml on three node processes."""
    return [
        "--scenario=tiny.toml",
        "--out=out",
        "--processes=3",
        *(f"--set={setting}" for setting in settings),
    ]


@pytest.mark.parametrize("name", PROTOCOLS)
@pytest.mark.matrix(12)
def test_simulation_continues_exactly_from_snapshots_between_views(sandbox, name):
    sandbox.train("tiny", *protocol(name), FAULTS, "membership.failure_timeout=30ms")
    recording = sandbox.path / "out" / "run.caps"
    positions = query(
        recording,
        "SELECT sequence FROM snapshot WHERE kind = 'run' AND sequence < "
        "(SELECT max(sequence) FROM event)",
    )
    assert len(positions) >= 2
    for position in matrix_cases(3, positions):
        sandbox.command("fork", recording, f"--at={position + 1}", "--out=fork", "--force")
        log = (sandbox.path / "fork" / "log.txt").read_text()
        assert f"from the run snapshot after event {position}" in log
        assert results(sandbox, "fork") == results(sandbox, "out")
        for key in ["views", "attendance", "warnings", "bytes_sent"]:
            assert summary(sandbox, "fork")[key] == summary(sandbox)[key]


@pytest.mark.parametrize(
    ("name", "budget"), [("pdmm_sgd", 0), ("sync_sgd", 2**30), ("allreduce_sgd", 0)]
)
@pytest.mark.long
def test_killed_run_resumes_on_any_number_of_processes_with_the_same_bits(sandbox, name, budget):
    settings = [*protocol(name), "training.epochs=60", "compute.delay=20ms"]
    settings += ["membership.elastic=false", f"recording.budget={budget}"]
    sandbox.train("tiny", *settings, out="reference")
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3)
    with running(sandbox, "resume", "out", "--processes=2") as run:
        # Until then, part-2.caps belongs to a node process of the killed run.
        wait_for(lambda: "scenario from the recording" in log_of(sandbox), run)
        wait_for_snapshots(sandbox, run, 2)
        # Without elastic membership, the loss of a process fails the run.
        os.kill(node_processes_of(run)[-1], signal.SIGKILL)
        assert run.wait(60) == 5
    assert "from the run snapshot" in sandbox.command("resume", "out", "--processes=4")
    assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]
    losses = [
        sorted((row["node"], row["step"], row["test_loss"]) for row in sandbox.metrics(out))
        for out in ["out", "reference"]
    ]
    assert losses[0] == losses[1]
    assert "skipped" not in sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.parametrize(("name", "processes"), [("push_sum", 2), ("async_sgd", 2), ("dsgd", 1)])
@pytest.mark.long
def test_elastic_run_resumes_from_a_snapshot_after_view_changes(sandbox, name, processes):
    settings = [*protocol(name), "training.epochs=80", "compute.delay=20ms"]
    settings += ["membership.elastic=true", "membership.failure_timeout=30s"]
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
        os.kill(node_processes_of(run)[0], signal.SIGKILL)
        wait_for(lambda: log_of(sandbox).count("begins in view") == 2, run)
        wait_for_snapshots(sandbox, run, 3, count=3)
    assert "from the run snapshot" in sandbox.command("resume", "out", f"--processes={processes}")
    assert summary(sandbox)["status"] == "degraded"
    assert "killed by signal 9" in summary(sandbox)["views"][0]["cause"]
    rows = [(row["node"], row["step"]) for row in sandbox.metrics()]
    assert len(rows) == len(set(rows))
    # A worker may repeat a few steps, which count toward its server's total.
    assert {node for node, step in rows if int(step) >= 380} >= set("01234")
    sandbox.command("replay", "out/run.caps", "--verify")


def assert_verifies(sandbox, out):
    assert "all as recorded" in sandbox.command("replay", f"{out}/run.caps", "--verify")


def fork(sandbox, at, *settings, source="out", out="fork", code=0):
    arguments = f"{source}/run.caps", f"--at={at}", f"--out={out}", "--force"
    return sandbox.command(
        "fork", *arguments, *(f"--set={setting}" for setting in settings), code=code
    )


def equal_events(sandbox, one, other):
    output = sandbox.command("diff", f"{one}/run.caps", f"{other}/run.caps", "--json")
    return json.loads(output)["equal_events"]


@pytest.mark.parametrize("name", ["dsgd", "gossip_sgd", "sync_sgd"])
@pytest.mark.matrix(3)
def test_killed_process_rejoins_by_default_and_the_run_can_be_forked(sandbox, name):
    settings = [*protocol(name), "training.epochs=40", "compute.delay=20ms"]
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        assert run.wait(120) == 0
    views = summary(sandbox)["views"]
    assert "killed by signal 9" in views[0]["cause"]
    assert "rejoining" in views[-1]["cause"]
    assert summary(sandbox)["status"] == "degraded"
    assert summary(sandbox)["lost_nodes"] == []

    recording = sandbox.path / "out" / "run.caps"
    changes = query(recording, "SELECT sequence FROM event WHERE kind IN ('proposal', 'view')")
    snapshots = query(recording, "SELECT sequence FROM snapshot WHERE kind = 'run'")
    # A fork just before a change of membership moves to an earlier event "instead".
    assert "instead" in fork(sandbox, changes[0])
    assert summary(sandbox, "fork")["status"] == "ok"
    at = min(snapshot for snapshot in snapshots if snapshot > changes[-1]) + 5
    assert "instead" not in fork(sandbox, at, 'fault=[{node=2, at="0s"}]')
    assert equal_events(sandbox, "out", "fork") >= at
    assert summary(sandbox, "fork")["views"][:-1] == views
    assert summary(sandbox, "fork")["views"][-1]["cause"] == "node 2 crashed"
    assert_verifies(sandbox, "fork")
    fork(sandbox, at + 200, source="fork", out="again")
    assert results(sandbox, "again")[0] == results(sandbox, "fork")[0]


@pytest.mark.long
def test_fork_readmits_the_nodes_of_a_process_that_was_down(sandbox):
    settings = ["training.epochs=80", "compute.delay=20ms", "recording.snapshot_every=3steps"]
    # A node that is absent from a snapshot has the 10 bytes of `absent_node_state`.
    absent = "SELECT sequence FROM snapshot WHERE kind = 'node' AND length(bytes) = 10"
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
        *others, _ = node_processes_of(run)

        def kill_until_snapshot():
            for pid in set(node_processes_of(run)) - set(others):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            # The second snapshot ensures that events follow the first.
            return len(query(sandbox.path / "out" / "part-3.caps", absent)) >= 2

        wait_for(kill_until_snapshot, run)
    sandbox.command("merge", *sorted(sandbox.path.glob("out/part-*.caps")), "--out=out/run.caps")
    fork(sandbox, query(sandbox.path / "out" / "run.caps", absent)[0] + 1)
    assert summary(sandbox, "fork")["views"][-1]["cause"] == "node 2 rejoining"
    assert {node["step"] for node in summary(sandbox, "fork")["nodes"]} == {400}
    assert_verifies(sandbox, "fork")


@pytest.mark.long
def test_fork_of_an_elastic_run_injects_the_remaining_faults(sandbox):
    leave = 'fault=[{kind="leave", node=3, at="1s"}]'
    sandbox.train("tiny", "clock.kind=real", "compute.delay=20ms", "training.epochs=20", leave)
    (snapshot,) = query(sandbox.path / "out" / "run.caps", FIRST_SNAPSHOT)
    for at in [20, snapshot + 5]:
        fork(sandbox, at)
        assert [view["cause"] for view in summary(sandbox, "fork")["views"]] == ["node 3 leaves"]
        assert_verifies(sandbox, "fork")


def test_edges_that_a_view_adds_after_a_change_have_the_default_link(sandbox):
    # Once the center of the star has left, the other nodes need new edges.
    star = "topology.kind=star", "link.latency=20ms", 'fault=[{kind="leave", node=0, at="500ms"}]'
    sandbox.train("tiny", *star)
    fork(sandbox, "200ms", "link.latency=20ms")
    assert results(sandbox, "fork") == results(sandbox, "out")
    # This one starts from a snapshot that was taken after the change.
    fork(sandbox, "1s", source="fork", out="again")
    assert results(sandbox, "again") == results(sandbox, "out")


def test_a_change_of_another_setting_keeps_the_order_on_a_shared_uplink(sandbox):
    settings = ["protocol={name='scaffold', local_steps=8}", "training={batch_size=10, rounds=4}"]
    settings += ["checkpoint.every=0", "network.uplink=300kbit/s"]
    sandbox.train("tiny", *settings, "link={latency='3ms', message_loss=1e-9}")
    # The server acknowledges the last upload of a round, and broadcasts in the same event.
    uploads = "SELECT sequence FROM event WHERE kind = 'upload' ORDER BY sequence"
    fork(sandbox, query(sandbox.path / "out/run.caps", uploads)[4] - 1, "compute.delay=0s")
    assert results(sandbox, "fork") == results(sandbox, "out")


def test_a_fork_warns_if_it_repeats_a_fault_of_its_parent(sandbox):
    restart = 'fault=[{kind="restart", node=1, at="300ms", duration="50ms"}]'
    sandbox.train("tiny", restart)
    assert "happens again" not in fork(sandbox, "200ms", restart)
    assert "happens again" in fork(sandbox, "400ms", restart)


def test_a_fork_saves_the_last_model_of_a_server_that_stays_down(sandbox):
    settings = ["protocol.name=sync_sgd", "training={duration='1s', batch_size=20}"]
    settings += [
        "checkpoint.every=0",
        "evaluation.every=400ms",
        "recording.snapshot_every=10steps",
    ]
    settings += ['fault=[{kind="restart", node=5, at="700ms", duration="5s"}]']
    sandbox.train("tiny", *settings, code=5)
    fork(sandbox, "690ms", code=5)  # from a snapshot after the only evaluation
    saved, forked = (sandbox.weights(out, node=5) for out in ("out", "fork"))
    assert all(tensor.equal(forked[name]) for name, tensor in saved.items())


def test_fork_replaces_the_faults_of_an_elastic_simulation(sandbox):
    restart = 'fault=[{kind="restart", node=1, at="300ms", duration="50ms"}]'
    sandbox.train("tiny", restart, out="reference")
    sandbox.train("tiny", 'fault=[{kind="leave", node=3, at="200ms"}]')
    fork(sandbox, 100, restart)
    assert results(sandbox, "fork") == results(sandbox, "reference")
    assert_verifies(sandbox, "fork")
    for at in query(
        sandbox.path / "fork/run.caps", "SELECT sequence FROM snapshot WHERE kind = 'run'"
    )[:-1]:
        fork(sandbox, at + 1, source="fork", out="again")
        assert results(sandbox, "again") == results(sandbox, "reference")
    assert "a rate" in fork(sandbox, 100, 'fault=[{rate="1 per 1s"}]', code=2)


@pytest.mark.parametrize("name", ["dsgd", "push_sum", "diloco", "sync_sgd"])
@pytest.mark.matrix(4)
def test_elastic_default_changes_no_bit(sandbox, name):
    sandbox.train("tiny", *protocol(name), out="reference")
    output = sandbox.train("tiny", *protocol(name), flags=["--processes=2"], threads=2)
    assert "2 processes, elastic membership" in output
    assert summary(sandbox)["status"] == "ok"
    assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]


@pytest.mark.parametrize(
    ("setting", "elastic", "timeout", "note"),
    [
        ("seed=1", True, "10s", None),
        ("membership.failure_timeout=adaptive", True, "adaptive", None),
        ("membership.min_nodes=2", True, "10s", None),
        ("membership.elastic=true", True, "adaptive", None),
        ("membership.elastic=false", False, "adaptive", None),
        ("topology.mixing=fastest", False, "adaptive", "topology.mixing"),
        ("edge=[{from=0, to=1, weight=0.2}]", False, "adaptive", "edge.weight"),
    ],
)
@pytest.mark.matrix(2)
def test_membership_across_processes_is_resolved(sandbox, setting, elastic, timeout, note):
    output = sandbox.command("check", "tiny.toml", "--processes=2", f"--set={setting}", "--json")
    plan = json.loads(output)
    membership = plan["scenario"]["membership"]
    assert (membership["elastic"], membership["failure_timeout"]) == (elastic, timeout)
    assert plan["warnings"] == []
    assert [note in message for message in plan["notes"]] == ([True] if note else [])


@pytest.mark.long
def test_process_that_pauses_briefly_is_not_evicted_by_default(sandbox):
    settings = ["training.epochs=40", "compute.delay=20ms"]
    sandbox.train("tiny", *settings, out="reference")
    with running(sandbox, *in_processes(settings)) as run:
        wait_for_snapshots(sandbox, run, 3, count=4)
        node_pid = node_processes_of(run)[1]
        os.kill(node_pid, signal.SIGSTOP)
        time.sleep(3)
        os.kill(node_pid, signal.SIGCONT)
        assert run.wait(120) == 0
    assert summary(sandbox)["status"] == "ok"
    assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]


@pytest.mark.parametrize(
    "settings",
    [
        protocol("dsgd"),
        protocol("gossip_sgd"),
        protocol("async_sgd"),
        protocol("sync_sgd"),
        [*protocol("sync_sgd"), "protocol.min_workers=4"],
    ],
    ids=" ".join,
)
@pytest.mark.matrix(5)
def test_run_in_processes_diverges(sandbox, settings):
    sandbox.command(*in_processes([*settings, "optimizer.lr=1e30"]), code=4)
    assert summary(sandbox)["status"] == "diverged"


@pytest.mark.parametrize(
    ("clock", "ending"),
    [("virtual", signal.SIGKILL), ("virtual", signal.SIGINT), ("real", signal.SIGKILL)],
)
@pytest.mark.long
def test_run_beyond_its_budget_resumes_from_the_latest_snapshot(sandbox, clock, ending):
    settings = ["training.epochs=600", "evaluation.every=20", "compute.delay=1ms"]
    settings += ["checkpoint.every=0", "recording.snapshot_every=50steps"]
    settings += ["recording.budget=400000"]
    sandbox.train("tiny", *settings, out="reference")
    recording = sandbox.path / "out" / "run.caps"
    arguments = ["--scenario=tiny.toml", "--out=out", *(f"--set={setting}" for setting in settings)]

    with running(sandbox, *arguments, f"--clock={clock}") as run:
        wait_for((sandbox.path / "out" / "run.caps-snapshot").exists, run)
        run.send_signal(ending)
        assert run.wait(60) != 0
    beyond = query(recording, "SELECT sequence FROM snapshot WHERE kind = 'reference'")
    output = sandbox.command("resume", "out")
    # Beyond the budget, each snapshot replaces the file run.caps-snapshot, and the recording gets
    # only a reference. A killed process may not have written the file of its last references.
    latest = beyond if ending == signal.SIGKILL else beyond[-1:]
    assert any(f"from the run snapshot after event {event} " in output for event in latest)
    assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]
    assert len(sandbox.metrics()) == len(sandbox.metrics("reference"))
    assert_verifies(sandbox, "out")


def test_corrupt_latest_snapshot_is_ignored(sandbox):
    sandbox.train("tiny", "recording.budget=400000")
    recording = sandbox.path / "out" / "run.caps"
    (last,) = query(recording, "SELECT max(sequence) FROM event")
    (latest,) = query(recording, "SELECT max(sequence) FROM snapshot WHERE kind = 'reference'")
    file = sandbox.path / "out" / "run.caps-snapshot"
    intact = file.read_bytes()
    for content in [intact, intact[:-1], intact[:-1] + bytes([intact[-1] ^ 1])]:
        file.write_bytes(content)
        assert ("corrupt" in fork(sandbox, last)) == (content != intact)
        log = (sandbox.path / "fork" / "log.txt").read_text()
        assert (f"snapshot after event {latest}" in log) == (content == intact)
        assert results(sandbox, "fork") == results(sandbox, "out")


def test_extension_in_processes_keeps_the_checkpoints(sandbox):
    scenario = sandbox.path / "tiny.toml"
    scenario.write_text(scenario.read_text().replace("epochs = 12", "steps = 60"))
    sandbox.train("tiny", "training.steps=80", out="reference")
    sandbox.train("tiny", "compute.delay=20ms", flags=["--processes=2"], threads=2)
    output = sandbox.command("resume", "out", "--processes=3", "--set=training.steps=80")
    assert "from the run snapshot" in output
    assert results(sandbox, "out")[0] == results(sandbox, "reference")[0]
    assert len(list((sandbox.path / "out" / "checkpoints").glob("step-*"))) == 8


def test_resume_that_cannot_start_keeps_the_results(sandbox):
    sandbox.train("tiny", "compute.delay=20ms", flags=["--processes=2"], threads=2)
    (sandbox.path / "out" / "summary.json").unlink()
    before = results(sandbox, "out")
    sandbox.command("cluster", "init", "cluster", "--name=head")
    hosts = "listen = '127.0.0.1:0'\njoin_timeout = '100ms'\nhost = [{name = 'b'}]"
    (sandbox.path / "hosts.toml").write_text(hosts)
    assert "waiting for host b" in sandbox.command("resume", "out", "--hosts=hosts.toml", code=5)
    assert results(sandbox, "out") == before


@pytest.mark.long
def test_snapshots_continue_while_the_evaluator_lags(sandbox):
    settings = ["compute.delay=5ms", "training.epochs=20", "data.test=50000"]
    sandbox.train("tiny", *settings, flags=["--processes=2"], threads=2)
    steps = query(
        sandbox.path / "out" / "run.caps",
        "SELECT node_step FROM snapshot JOIN event USING (sequence) WHERE snapshot.kind = 'run'",
    )
    assert min(steps) < 50


def test_simulation_cannot_resume_in_several_processes(sandbox):
    sandbox.train("tiny")
    (sandbox.path / "out" / "summary.json").unlink()
    assert "virtual clock" in sandbox.command("resume", "out", "--processes=2", code=2)


def train_poisoned(sandbox, options, *settings, code=0):
    task = ["task.python=small.py:poisoned", f"task.options={{{options}}}"]
    return sandbox.train("ring", *task, "membership.elastic=true", *settings, code=code)


@pytest.mark.parametrize("name", ["dsgd", "sync_sgd", "async_sgd"])
@pytest.mark.matrix(3)
def test_node_that_keeps_computing_nan_is_evicted(sandbox, name):
    train_poisoned(sandbox, "nodes=[1], samples=16", *protocol(name), "training.epochs=10")
    assert summary(sandbox)["status"] == "degraded"
    assert "node 1 is evicted after 4 non-finite updates" in summary(sandbox)["warnings"]
    weights = sandbox.weights(node=0 if name == "dsgd" else 3)
    assert all(tensor.isfinite().all() for tensor in weights.values())
    sandbox.command("replay", "out/run.caps", "--verify", "--trust")


def test_node_with_a_non_finite_gradient_is_restored_from_a_peer(sandbox):
    train_poisoned(sandbox, "nodes=[1], samples=1, gradient_only=true", "training.epochs=2")
    assert summary(sandbox)["status"] == "degraded"
    assert "with the state of node" in log_of(sandbox)
    assert all(tensor.isfinite().all() for tensor in sandbox.weights().values())


@pytest.mark.long
def test_leaving_node_may_compute_nan(sandbox):
    leave = 'fault=[{kind="leave", node=1, at="2ms"}]'
    train_poisoned(sandbox, "nodes=[1], samples=16", leave)
    assert summary(sandbox)["status"] == "degraded"


@pytest.mark.parametrize("name", ["dsgd", "sync_sgd"])
@pytest.mark.matrix(2)
def test_run_diverges_if_all_nodes_compute_nan(sandbox, name):
    train_poisoned(sandbox, "nodes=[0, 1, 2], samples=16", *protocol(name), code=4)
    assert summary(sandbox)["status"] == "diverged"


@pytest.mark.parametrize("away", range(35, 75, 10))
def test_a_node_that_restores_its_file_near_the_end_keeps_the_budget(sandbox, away):
    (sandbox.path / "late.toml").write_text(f"""
        nodes.count = 4
        data = {{ name = "synthetic", train = 96, test = 12 }}
        model.name = "logistic"
        protocol.name = "dsgd"
        training = {{ batch_size = 8, steps = 16 }}
        membership.state_from = "file"
        fault = [{{ kind = "restart", at = "96ms", nodes = [1], duration = "{away}ms" }}]
    """)
    sandbox.train("late")
    assert max(int(row["step"]) for row in sandbox.metrics("out")) == 16
