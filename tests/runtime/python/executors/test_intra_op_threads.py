"""Runs with `intra_op_threads` above 1, which use several threads for each tensor operation."""

import contextlib
import json
import os
import subprocess
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from torch.testing import assert_close

from faults.test_recovery import summary
from networks.test_real_network import arguments, second_host, weights

# Large enough that LibTorch, oneDNN and OpenBLAS split their operations.
SCENARIO = """
intra_op_threads = 2
nodes.count = 2
data = { name = "synthetic", train = 256, test = 32 }
model.name = "cnn1"
training = { batch_size = 32, steps = 3 }
optimizer.lr = 0.01
communication.timeout = "60s"
"""


@pytest.fixture(scope="module")
def recorded(shared_sandbox):
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    shared_sandbox.train("s")
    return shared_sandbox


def test_only_rounding_differs_from_one_thread(recorded):
    recorded.train("s", "intra_op_threads=1", out="single")
    assert summary(recorded)["arithmetic"]["intra_op_threads"] == 2
    assert weights(recorded, "single") != weights(recorded, "out")
    assert_close(recorded.weights("single"), recorded.weights(), atol=1e-4, rtol=0)
    assert "2 intra-op threads" in recorded.command("diff", "single/run.caps", "out/run.caps")


@pytest.mark.parametrize("flag", ["--clock=virtual", "--clock=real", "--processes=2"])
@pytest.mark.matrix(3)
def test_results_do_not_depend_on_the_compute_threads(recorded, flag):
    recorded.train("s", out="other", threads=3, flags=[flag, "--force"])
    assert weights(recorded, "other") == weights(recorded, "out")


@pytest.mark.parametrize("limit", ["THREAD_LIMIT=1", "DYNAMIC=true", "MAX_ACTIVE_LEVELS=0"])
@pytest.mark.matrix(3)
def test_openmp_limits_do_not_change_the_results(recorded, limit, monkeypatch):
    monkeypatch.setitem(recorded.environment, *f"OMP_{limit}".split("="))
    monkeypatch.setitem(recorded.environment, "OMP_WAIT_POLICY", "passive")
    recorded.train("s", out="limited", flags=["--force"])
    assert weights(recorded, "limited") == weights(recorded, "out")


def shell(sandbox, script):
    subprocess.run(["bash", "-ec", script], cwd=sandbox.path, env=sandbox.environment, check=True)


@pytest.mark.parametrize("source", ["/dev/stdin", "<(cat s.toml)"])
@pytest.mark.matrix(2)
def test_a_piped_scenario_survives_the_reexecution(recorded, source):
    shell(recorded, f'cat s.toml | "$CAPS_RUNTIME" --scenario {source} --out piped --force')
    assert weights(recorded, "piped") == weights(recorded, "out")


@pytest.mark.long
def test_replay_and_fork_use_the_recorded_count(recorded):
    assert "all as recorded" in recorded.command("replay", "out/run.caps", "--verify")
    recorded.command("fork", "out/run.caps", "--at=1", "--out=fork")
    assert weights(recorded, "fork") == weights(recorded, "out")


@pytest.mark.parametrize("kernels", ["native", "portable"])
@pytest.mark.long
def test_the_executors_of_other_hosts_select_the_kernels(sandbox, kernels):
    (sandbox.path / "s.toml").write_text(f'cpu_kernels = "{kernels}"\n{SCENARIO}')
    sandbox.environment["OPENBLAS_CORETYPE"] = "Sandybridge"
    with second_host(sandbox, [0]):
        sandbox.command(*arguments("--hosts=hosts.toml"))
    sandbox.train("s", out="simulated")
    assert weights(sandbox, "out") == weights(sandbox, "simulated")
    sandbox.command("evaluate", "out/0.safetensors")


@pytest.mark.parametrize("count", [1, 2])
@pytest.mark.matrix(2)
def test_a_python_task_gets_the_threads(sandbox, count):
    sandbox.train("single", "task.python=small.py:counts_threads", f"intra_op_threads={count}")
    assert (sandbox.path / "threads").read_text() == str(count)


@pytest.mark.long
def test_a_python_task_replays_on_fewer_cores(sandbox):
    sandbox.train("single", "task.python=small.py:wide", "intra_op_threads=2", "training.epochs=2")
    core = min(os.sched_getaffinity(0))
    shell(sandbox, f'taskset -c {core} "$CAPS_RUNTIME" replay out --verify --trust')


def test_the_viewer_reexecutes_only_with_the_count_of_its_first_run(recorded):
    recorded.train("s", "intra_op_threads=1", out="second")
    with recorded.start("viewer", "out", "second") as viewer, contextlib.ExitStack() as cleanup:
        cleanup.callback(viewer.kill)
        origin, token = viewer.stdout.readline().strip().split("/?token=")

        def enable_exact_mode(recording):
            body = json.dumps({"recording": recording, "line": "exact on"}).encode()
            request = Request(f"{origin}/api/1/command", body, {"Authorization": f"Bearer {token}"})
            with build_opener(ProxyHandler({})).open(request, timeout=120) as response:
                return json.load(response)["text"]

        assert "exact mode on" in enable_exact_mode(0)
        with pytest.raises(HTTPError) as refusal:
            enable_exact_mode(1)
        assert b"open it alone in the viewer" in refusal.value.read()
