"""What a run with [privacy] keeps in its directory, and how `resume` continues it."""

import json
import os
import signal
import stat
import time

import pytest
import torch
from safetensors.torch import load_file

import caps_runtime as caps
from faults.test_recovery import node_processes_of
from security.test_privacy import (  # noqa: F401
    CLIENTS,
    NO_NOISE,
    SAMPLE,
    SERVER,
    counted,
    flat,
    lab,
)

ROUNDS = 30
SLOW = ["clock.kind=real", "compute.delay=40ms", NO_NOISE]
FEDERATED = [f"training.rounds={ROUNDS}", "protocol.outer_momentum=0.9", "checkpoint.every=5"]


def stop_after(lab, steps, *arguments, how=signal.SIGTERM):  # noqa: F811
    """Runs a command until the ledger has `steps`, and returns its output."""
    lab.sandbox.environment["CAPS_PYTHON"] = "false"
    run = lab.sandbox.start(*arguments)
    while counted(lab.path) < steps and run.poll() is None:
        time.sleep(0.005)
    run.send_signal(how)
    return lab.sandbox.finish(run)[1]


def new_run(*settings):
    return "--scenario=s.toml", "--out=out", *(f"--set={setting}" for setting in settings)


def reported(lab):  # noqa: F811
    return max(mechanism["steps"] for mechanism in lab.summary()["privacy"]["mechanisms"])


@pytest.mark.parametrize(
    ("settings", "flags"),
    [
        ([*SERVER, "privacy.clip_quantile=0.5", "privacy.clip_count_noise=1e-9"], []),
        (SERVER, ["--processes=2"]),
        (CLIENTS, []),
        ([*CLIENTS, "membership.elastic=true"], ["--processes=2"]),
    ],
    ids=["server", "server in processes", "clients", "elastic clients"],
)
@pytest.mark.matrix(3)
def test_resume_continues_from_the_noised_state_of_the_server(lab, settings, flags):  # noqa: F811
    settings = [*settings, *FEDERATED, *SLOW]
    stop_after(lab, 3, *new_run(*settings), *flags)
    assert reported(lab) == counted(lab.path)
    output = stop_after(lab, counted(lab.path) + 3, "resume", "out", *flags)
    assert "resuming from the server's snapshot" in output
    assert reported(lab) == counted(lab.path)
    lab.sandbox.command("resume", "out", *flags)
    # A client also pays for a round that a stop has interrupted.
    spare = 2 if "privacy.noise_at=clients" in settings else 0
    assert ROUNDS <= reported(lab) == counted(lab.path) <= ROUNDS + spare
    rounds = [int(row["round"]) for row in lab.sandbox.metrics() if row["node"] == "4"]
    assert rounds == list(range(1, ROUNDS + 1))
    assert len(list(lab.path.glob("out/checkpoints/round-*"))) == ROUNDS // 5
    # The noise is negligible, and each step has all samples.
    lab.train(*settings, "clock.kind=virtual", out="whole")
    torch.testing.assert_close(
        *(flat(lab.path / out / "4.safetensors") for out in ("out", "whole"))
    )


def test_a_lost_process_ends_the_run_if_the_server_adds_the_noise(lab):  # noqa: F811
    lab.sandbox.environment["CAPS_PYTHON"] = "false"
    run = lab.sandbox.start(*new_run(*SERVER, "training.rounds=9999", *SLOW), "--processes=2")
    while counted(lab.path) < 3 and run.poll() is None:
        time.sleep(0.005)
    os.kill(node_processes_of(run)[1], signal.SIGKILL)  # it has the clients 1 and 3
    code, output = lab.sandbox.finish(run)
    assert code == 5, output
    assert "has lost client" in output


@pytest.mark.long
def test_resume_continues_a_protocol_in_python(lab):  # noqa: F811
    protocol = "protocol={python='capable.py:Private', local_steps=1}"
    settings = ["privacy.level=client", protocol, f"training.rounds={ROUNDS}", *SLOW]
    run = lab.sandbox.start(*new_run(*settings), "--threads=1")
    while counted(lab.path) < 3 and run.poll() is None:
        time.sleep(0.005)
    run.terminate()
    lab.sandbox.finish(run)
    lab.sandbox.command("resume", "out", "--trust", "--threads=1")
    assert reported(lab) == counted(lab.path) == ROUNDS


def test_the_snapshot_does_not_show_who_was_sampled(lab):  # noqa: F811
    stop_after(lab, 6, *new_run(*SERVER, *FEDERATED, *SLOW, "protocol.clients_per_round=2"))
    states = load_file(lab.path / "out/server.snapshot")
    assert len({states[f"nodes.{client}"].numpy().tobytes() for client in range(4)}) == 1
    server = states["nodes.4"].numpy().tobytes()
    assert b"outer" in server
    assert not any(name in server for name in (b"accepted", b"uploads", b"channel", b"messages"))


@pytest.mark.parametrize(
    "settings", [[*SAMPLE, "training.steps=9999"], [*SERVER, "training.rounds=9999"]]
)
def test_a_killed_resume_leaves_no_summary_with_fewer_steps(lab, settings):  # noqa: F811
    stop_after(lab, 3, *new_run(*settings, *SLOW))
    stop_after(lab, counted(lab.path) + 3, "resume", "out", how=signal.SIGKILL)
    assert not list(lab.path.glob("out/**/summary.json"))
    stop_after(lab, counted(lab.path) + 3, "resume", "out")
    assert reported(lab) == counted(lab.path)


def test_a_client_pays_for_a_round_without_an_upload(lab):  # noqa: F811
    late = ["protocol.local_steps=9", "protocol.deadline=15ms", "training.rounds=3"]
    lab.train(*CLIENTS, NO_NOISE, *late)
    assert reported(lab) == 3


def test_only_the_owner_can_read_the_ledger_and_the_directory(lab):  # noqa: F811
    (lab.path / "state/caps/privacy").mkdir(0o755, parents=True)
    lab.train(*SAMPLE, NO_NOISE, "clock.kind=real")
    paths = [lab.path / "out", *lab.path.glob("state/caps/privacy"), *lab.path.glob("state/*/*/*")]
    assert any(path.suffix == ".ledger" for path in paths)
    assert not any(stat.S_IMODE(path.stat().st_mode) & 0o077 for path in paths)


ROWS = torch.randn(16, 4, generator=torch.Generator().manual_seed(0))
PRIVATE = {"level": "sample", "noise_multiplier": 2}


def make_task(rows=ROWS):
    data = torch.utils.data.TensorDataset(rows, (rows[:, 0] > 0).long())
    return caps.Task(torch.nn.Linear(4, 2), data)


def assert_no_samples_in(folder):
    files = [file.read_bytes() for file in folder.rglob("*") if file.is_file()]
    assert files
    assert not any(row.numpy().tobytes() in content for content in files for row in ROWS)


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    (tmp_path / "private.toml").write_text("privacy = { level = 'sample', noise_multiplier = 2 }")
    return tmp_path


def test_a_private_run_stores_no_sample_and_asks_for_its_task_again(home):
    scenario = {"include": "private.toml", "nodes.count": 2, "training.steps": 2}
    task = make_task()
    caps.run(scenario, task, out="out", threads=1, quiet=True)
    assert_no_samples_in(home / "out")
    longer = {"training.steps": 3}
    with pytest.raises(caps.RunError, match="does not store its task; pass it again"):
        caps.load("out", trust=True).resume(longer, threads=1, quiet=True)
    with pytest.raises(caps.RunError, match="training data differs"):
        caps.load("out", task=make_task(ROWS.flip(0)))
    run = caps.load("out", trust=True, task=task).resume(longer, threads=1, quiet=True)
    assert run.summary["privacy"]["mechanisms"][0]["steps"] == 3
    assert_no_samples_in(home / "out")


def test_no_sample_is_stored_during_the_run_either(home):
    (home / "notepad.toml").write_text("include = 'private.toml'\r\n", encoding="utf-8-sig")
    checks = [lambda row: assert_no_samples_in(home / "out")]
    settings = {"nodes.count": 2, "training.steps": 2}
    caps.run("notepad.toml", make_task(), settings, callbacks=checks, out="out", threads=1)


@pytest.mark.long
def test_a_private_study_stores_no_sample_and_reuses_its_runs(home):
    base = {"nodes.count": 2, "training.steps": 2}
    study = {"base": base, "seeds": [1], "methods": {"private": {"privacy": PRIVATE}}}
    task, times = make_task(), []
    task.test = torch.utils.data.TensorDataset(torch.eye(4), torch.arange(4) % 2)
    for _ in range(2):
        caps.study(study, task=task, out="study", threads=1, quiet=True)
        (summary,) = home.glob("study/**/seed-*/summary.json")
        times.append(summary.stat().st_mtime_ns)
    assert "privacy" in json.loads(summary.read_text())
    assert times[0] == times[1]
    assert_no_samples_in(home / "study")
