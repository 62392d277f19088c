"""The memory and disk estimates of `check`, and the refusal of runs that cannot fit.

The estimates are compared with the operating system's accounting of the same run.
"""

import contextlib
import json
import os
import resource
import shutil
import sqlite3
import subprocess
import tempfile

import pytest

from faults.test_recovery import log_of, wait_for

SCENARIO = """
nodes.count = 6
data = { name = "synthetic", train = 120, test = 10, height = 10, width = 10 }
model = { name = "mlp", hidden = [2500, 2500] }
training.batch_size = 2
communication.timeout = "600s"
"""
MODEL_BYTES = 4 * 6_530_010
STEPS = "training.steps=5"
ROUNDS = [STEPS, "protocol.local_steps=2"]
CLIENTS = ["training.rounds=3", "protocol.local_steps=2"]
ADAMW = "optimizer={name='adamw', lr=1e-4}"
FULL = "topology.kind=full"
SNAPSHOTS = "recording.snapshot_every=3steps"
CASES = {"dsgd": [STEPS]}
LONG_CASES = {
    "pdmm_sgd full": [STEPS, FULL],
    "diloco adamw": [*ROUNDS, FULL, ADAMW],
    "dsgd top_k": [STEPS, "protocol.compressor=top_k"],
    "dsgd overlap": ["training.steps=10", "communication.mode=overlap", "link.latency=50ms"],
    "dsgd caps": [STEPS, "protocol.compressor=caps"],
    "dsgd snapshots": [STEPS, SNAPSHOTS],
    "pdmm_sgd snapshots": [STEPS, SNAPSHOTS],
    "admm_sgd": [STEPS],
    "c_admm": [STEPS],
    "gossip_sgd": [STEPS],
    "push_sum": [STEPS],
    "choco_sgd": [STEPS],
    "exact_diffusion": [STEPS],
    "gradient_tracking": [STEPS],
    "sparta": [STEPS],
    "ad_psgd": [STEPS],
    "allreduce_sgd": [STEPS, ADAMW],
    "local_sgd": ROUNDS,
    "slowmo": ROUNDS,
    "demo": [STEPS],
    "sparseloco": ROUNDS,
    "noloco": [*ROUNDS, FULL, "communication.kind=random_matching"],
    "diloco ring": [*ROUNDS, "protocol.collective=ring"],
    "diloco server": [*ROUNDS, "protocol.servers=1"],
    "streaming_diloco": ROUNDS,
    "async_diloco": ROUNDS,
    "easgd": ROUNDS,
    "sync_sgd": [STEPS],
    "sync_sgd split": [STEPS, "protocol.servers=3", ADAMW],
    "sync_sgd top_k": [STEPS, "protocol.compressor=top_k"],
    "async_sgd": [STEPS],
    "fedavg": CLIENTS,
    "fedavg many": [*CLIENTS, "nodes.count=18"],
    "fedbuff": [*CLIENTS, "protocol.buffer_size=3"],
    "fedavg one step": ["training.rounds=3", "protocol.local_steps=1", ADAMW],
    "fedavg one batch": ["training.rounds=3", "training.batch_size=20", "nodes.count=18"],
    "fedavg half": [*CLIENTS, "nodes.count=20", "protocol.compressor=half"],
    "scaffold": CLIENTS,
}
if os.environ.get("CAPS_LONG_TESTS"):
    CASES |= LONG_CASES


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def flags(name, *settings):
    settings = [f"protocol.name={name.split()[0]}", *settings]
    return ["--threads=1", *(f"--set={setting}" for setting in settings)]


def peak_at_exit(run, code=0):
    """Waits for a command, and returns the kernel's record of its peak resident memory."""
    with run:
        output = run.stdout.read()
        _, status, usage = os.wait4(run.pid, 0)
    assert os.waitstatus_to_exitcode(status) == code, output
    return 1024 * usage.ru_maxrss


def peak_bytes(box, *arguments):
    return peak_at_exit(
        box.start("--scenario=s.toml", "--out=out", "--force", "--quiet", *arguments)
    )


def run_with_memory_limit(box, limit, *arguments):
    result = subprocess.run(
        [os.environ["CAPS_RUNTIME"], *arguments],
        cwd=box.path,
        capture_output=True,
        text=True,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (limit, limit)),
    )
    if "ReserveShadowMemoryRange failed" in result.stderr:
        pytest.skip("AddressSanitizer cannot start with a limited address space")
    return result


@pytest.mark.parametrize("name", CASES)
@pytest.mark.peak_memory
@pytest.mark.long
def test_estimates_are_close(box, name):
    arguments = flags(name, *CASES[name])
    estimate = json.loads(box.command("check", "s.toml", "--json", *arguments))["estimate"]
    assert 1 / 1.3 < estimate["memory_bytes"] / peak_bytes(box, *arguments) < 1.3
    written = sum(file.stat().st_size for file in (box.path / "out").iterdir())
    # Snapshots of equal replicas compress better than the estimate assumes.
    assert 1 / 1.3 < estimate["disk_bytes"] / written < 1.5


@pytest.mark.long
@pytest.mark.peak_memory
def test_each_further_node_takes_few_copies_of_the_model(box):
    few, many = (
        peak_bytes(box, *flags("dsgd", STEPS, f"nodes.count={nodes}")) for nodes in (6, 12)
    )
    # The parameters, the gradient, and the parameters that the neighbors last received.
    assert (many - few) / 6 / MODEL_BYTES < 4


def test_optimizer_is_measured_on_the_parameters_of_the_model(box):
    def estimate(optimizer):
        output = box.command(
            "check", "s.toml", "--json", f"--set=optimizer={optimizer}", "--threads=1"
        )
        return json.loads(output)["estimate"]["memory_bytes"] / 6 / MODEL_BYTES

    # Muon keeps one vector for hidden matrices, and AdamW's two for the other parameters.
    muon = estimate("{name='muon', adamw_parameters=['*fc1*', '*fc3*']}")
    assert 0.8 < muon - estimate("{name='sgd'}") < 2.2


@pytest.mark.parametrize("command", [["check"], ["--out=out", "--scenario"]])
def test_run_that_cannot_fit_is_refused(box, command):
    # Parameters and gradients alone would fit.
    arguments = flags("admm_sgd", STEPS, FULL, "nodes.count=20")
    result = run_with_memory_limit(box, 4 * 10**9, *command, "s.toml", *arguments)
    assert result.returncode == 2
    assert "allows 4.0 GB: 20 nodes hold 1200 copies of a 26.1 MB model" in result.stderr
    assert not (box.path / "out").exists()


@pytest.mark.long
def test_replay_refuses_a_run_that_cannot_fit(box):
    arguments = flags("admm_sgd", "training.steps=1", FULL, "nodes.count=7")
    box.command("--scenario=s.toml", "--out=out", "--quiet", *arguments)
    result = run_with_memory_limit(box, 3 * 10**9, "replay", "out", "--verify", "--threads=1")
    assert result.returncode == 2
    assert "allows 3.0 GB: 7 nodes hold" in result.stderr


@pytest.mark.parametrize(
    ("protocol", "length", "remedy"),
    [
        ("dsgd", "training.epochs=100", SNAPSHOTS),
        ("scaffold", "training.rounds=200", "recording.snapshot_every=2"),
    ],
)
def test_default_run_snapshots_yield_to_the_memory_limit(box, protocol, length, remedy):
    check = ["check", "s.toml", *flags(protocol, length)]
    output = run_with_memory_limit(box, 4 * 10**9, *check).stdout
    assert "# note: run snapshots are off" in output
    assert f"set {remedy.partition('=')[0]}" in output
    requested = run_with_memory_limit(box, 4 * 10**9, *check, f"--set={remedy}")
    assert requested.returncode == 0
    assert "run snapshots are off" not in requested.stdout


def test_first_run_snapshot_waits_until_it_is_a_small_part_of_the_traffic(box):
    def has_snapshot(rounds):
        # It holds 2.3 MB twice for each of 10 clients, as much as one round sends.
        settings = ["nodes.count=10", "model.hidden=[700, 700]", "protocol.local_steps=1"]
        box.train("s", "protocol.name=fedavg", *settings, f"training.rounds={rounds}", out=rounds)
        with contextlib.closing(sqlite3.connect(box.path / str(rounds) / "run.caps")) as recording:
            return recording.execute("SELECT 1 FROM snapshot WHERE kind = 'run'").fetchall() != []

    assert not has_snapshot(6)
    assert has_snapshot(14)


# -- large cohorts, whose models wait in a temporary file ------------------------------------------

#: With AdamW, the 250 clients of a round hold three vectors of 2.3 MB each, 1.7 GB in all.
COHORT = [
    "nodes.count=250",
    "data.train=1000",
    "model.hidden=[700, 700]",
    "training.rounds=1",
    ADAMW,
]
COHORT_VECTOR_BYTES = 4 * 568_410
SLOW_LINKS = ["network.uplink=10Mbit/s", "network.downlink=10Mbit/s"]
LONG_COHORTS = {
    "fedavg rounds": ["training.rounds=3", "compute.step_time_std=5ms"],
    "fedavg top_k": ["protocol.compressor=top_k", *SLOW_LINKS],
    "fedavg private": ["privacy.level=client", "privacy.noise_multiplier=1"],
    "fedavg real clock": ["clock.kind=real"],
    "fedbuff": ["training.rounds=3"],
    "fedprox": [],
    "scaffold": ["optimizer={name='sgd', lr=0.01}"],
    "hierarchical_fedavg": [],
}
COHORTS = {"fedavg": ["link.latency=1s"]}
if os.environ.get("CAPS_LONG_TESTS"):
    COHORTS |= LONG_COHORTS


needs_large_disk = pytest.mark.skipif(
    shutil.disk_usage(tempfile.gettempdir()).free < 10e9, reason="no disk space for snapshots"
)


def cohort_estimate(box, *arguments):
    """Skips the test on a machine that has no disk for temporary files."""
    estimate = json.loads(box.command("check", "s.toml", "--json", *arguments))["estimate"]
    if estimate["temporary_bytes"] < 250 * COHORT_VECTOR_BYTES:
        assert shutil.disk_usage(tempfile.gettempdir()).free < 5e9 or "TMPDIR" in os.environ
        pytest.skip("no disk space for temporary files")
    return estimate


@pytest.mark.parametrize("name", COHORTS)
@pytest.mark.peak_memory
@pytest.mark.long
def test_models_of_a_cohort_do_not_stay_in_memory(box, name):
    arguments = flags(name, *COHORT, *COHORTS[name])
    assert 0.3e9 < cohort_estimate(box, *arguments)["memory_bytes"] < 0.8e9
    # The bound leaves room for all uploads, in case a loaded machine delays their eviction.
    assert peak_bytes(box, *arguments) < 1.3e9


@needs_large_disk
@pytest.mark.parametrize("clock", ["virtual", pytest.param("real", marks=pytest.mark.long)])
@pytest.mark.peak_memory
@pytest.mark.long
def test_stop_and_resume_of_a_cohort_need_no_memory_for_its_snapshot(box, clock):
    settings = [*COHORT, "training.rounds=3", "protocol.local_steps=1", f"clock.kind={clock}"]
    arguments = flags("fedavg", *settings, "link.latency=1s")
    cohort_estimate(box, *arguments)
    box.command("--scenario=s.toml", "--out=undisturbed", *arguments)
    run = box.start("--scenario=s.toml", "--out=out", *arguments)
    wait_for(lambda: "finished round 1" in log_of(box), run)
    run.terminate()
    stopped = peak_at_exit(run, code=130)
    resumed = peak_at_exit(box.start("resume", "out", "--threads=1"))
    assert "resuming from the run snapshot" in log_of(box)
    assert max(stopped, resumed) < 1.3e9  # as without a stop
    expected = box.weights("undisturbed", node=250)
    for name, found in box.weights(node=250).items():
        assert found.allclose(expected[name], rtol=0, atol=0 if clock == "virtual" else 1e-5)


@needs_large_disk
def test_large_cohort_takes_regular_snapshots(box):
    arguments = flags("fedavg", *COHORT, "training.rounds=500")
    cohort_estimate(box, *arguments)
    assert "snapshots are off" not in box.command("check", "s.toml", *arguments)


@pytest.mark.long
def test_full_disk_and_threads_do_not_change_a_cohort_s_result(box):
    arguments = ["--scenario=s.toml", *flags("fedavg", *COHORT, "nodes.count=80")]
    box.command(*arguments, "--out=spilled")
    # After 100 MB the file cannot grow, and the other models must stay in memory.
    subprocess.run(
        [os.environ["CAPS_RUNTIME"], "--threads=2", "--out=full", arguments[0], *arguments[2:]],
        cwd=box.path,
        check=True,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (10**8, 10**8)),
    )
    spilled, full = (box.weights(out, node=80) for out in ("spilled", "full"))
    assert all(spilled[name].equal(full[name]) for name in spilled)


def test_check_counts_a_cohort_as_disk_space_unless_the_rule_is_robust(box):
    arguments = flags("fedavg", *COHORT)
    vectors = cohort_estimate(box, *arguments)["temporary_bytes"] / COHORT_VECTOR_BYTES
    assert vectors == pytest.approx(3 * 250, rel=0.05)
    robust = box.command("check", "s.toml", *arguments, "--set=protocol.aggregation=median")
    assert "memory grows with the clients per round" in robust
    assert "temporary disk space" not in robust


def test_cohort_that_fits_neither_memory_nor_a_file_is_refused(box):
    arguments = flags("fedavg", *COHORT, "nodes.count=1000", "data.train=4000")
    result = run_with_memory_limit(box, 4 * 10**9, "check", "s.toml", *arguments)
    assert result.returncode == 2
    assert "set TMPDIR to a disk with room for them, without ulimit -v" in result.stderr
