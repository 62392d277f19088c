"""How a run ends changes neither what it leaves, nor whether it can be continued."""

import os
import resource
import subprocess
import sys

import pytest
from safetensors import safe_open

from faults.test_recovery import log_of, results, summary, wait_for

SCENARIO = """
nodes.count = 2
data = { name = "synthetic", train = 160, test = 20, height = 4, width = 4 }
model = { name = "mlp", hidden = [64] }
report.html = false
"""
TASK = """
import os, pathlib, time
import torch
import caps_runtime as caps

def task(waits_at):
    def loss(model, x):
        steps = model[1].num_batches_tracked
        while model.training and steps == waits_at and os.path.exists("block"):
            pathlib.Path("waiting").touch()
            time.sleep(0.02)
        # Of the regular evaluations, that at step 8 is the best. Any other is better still.
        return 0 * model(x).sum() + (steps % 8 == 0) * steps

    model = torch.nn.Sequential(torch.nn.Linear(1, 1), torch.nn.BatchNorm1d(1))
    return caps.Task(model, list(torch.randn(64, 1)), list(torch.randn(4, 1)), loss=loss)
"""
SCRIPT = """
import signal, sys
import caps_runtime as caps

if sys.argv[1] == "own handler":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
settings = {"training.steps": 100000000}
if sys.argv[1] == "study":
    study = {"base": "s.toml", "seeds": [1], "methods": {"dsgd": "dsgd"}}
    caps.study(study, settings, out="out", threads=1)
else:
    caps.run("s.toml", overrides=settings, out="out", threads=1, callbacks=[lambda row: None])
"""


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def files_in(folder):
    files = (file for file in folder.rglob("*") if file.is_file())
    return {str(file.relative_to(folder)): file.read_bytes() for file in files}


@pytest.mark.parametrize("waits_at", [3, 11], ids=["before the first", "after the best"])
def test_the_evaluation_at_a_stop_does_not_stay_the_best(sandbox, waits_at):
    def best_step():
        with safe_open(sandbox.path / "out/checkpoints/best/0.safetensors", "np") as file:
            return int(file.metadata()["step"])

    (sandbox.path / "valley.py").write_text(TASK)
    (sandbox.path / "s.toml").write_text(f"""
        nodes.count = 1
        task = {{ python = "valley.py:task", options.waits_at = {waits_at} }}
        training = {{ steps = 24, batch_size = 2 }}
        evaluation.every = "8 steps"
        checkpoint.best = true
        report.html = false
    """)
    (sandbox.path / "block").touch()
    run = sandbox.start("--scenario=s.toml", "--out=out", "--threads=1")
    try:
        wait_for((sandbox.path / "waiting").exists, run)
    finally:
        run.terminate()
        (sandbox.path / "block").unlink()
    assert sandbox.finish(run)[0] == 130
    assert best_step() % 8 != 0
    sandbox.command("resume", "out", "--trust", "--threads=1")
    assert best_step() == 8
    assert set(files_in(sandbox.path / "out/checkpoints/best")) == {"0.safetensors", "files.txt"}


@pytest.mark.parametrize(("caller", "code"), [("run", 130), ("own handler", 7), ("study", 130)])
def test_a_script_exits_only_after_its_run_has_saved(box, caller, code):
    def has_started():
        logs = (box.path / "out").rglob("log.txt")
        return any("all nodes start" in log.read_text() for log in logs)

    command = [sys.executable, "-c", SCRIPT, caller]
    if executable := os.environ.get("CAPS_TEST_EXECUTABLE"):
        box.environment["CAPS_RUNTIME"] = executable
    with open(box.path / "output", "w") as output:
        script = subprocess.Popen(command, cwd=box.path, env=box.environment, stdout=output)
    try:
        wait_for(has_started, script)
    finally:
        script.terminate()
    assert script.wait(box.timeout) == code
    (written,) = (box.path / "out").rglob("summary.json")
    assert summary(box, written.parent)["status"] == "interrupted"
    assert len(list(written.parent.glob("*.safetensors"))) == 2


def test_a_run_does_not_replace_its_own_input(box):
    box.train("s", "training.epochs=1", "checkpoint.every=1")
    before = files_in(box.path / "out")
    (box.path / "link").symlink_to("out/1.safetensors")
    for file in "out/0.safetensors", "out/checkpoints/epoch-00001/0.safetensors", "link":
        output = box.train("s", f"model.init_from={file}", flags=["--force"], code=2)
        assert "model.init_from" in output and "which this run would replace" in output
    assert files_in(box.path / "out") == before
    # A file of the user's own stays.
    (box.path / "out/start.safetensors").write_bytes(before["0.safetensors"])
    settings = "model.init_from=out/start.safetensors", "training.epochs=1"
    box.train("s", *settings, flags=["--force"])


def test_a_recording_that_cannot_be_copied_is_no_divergence(box):
    def on_full_disk(*arguments):
        return subprocess.run(
            [os.environ.get("CAPS_TEST_EXECUTABLE") or os.environ["CAPS_RUNTIME"], *arguments],
            cwd=box.path,
            capture_output=True,
            text=True,
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (200_000, 200_000)),
        )

    box.train("s", "training.steps=1000", "evaluation.every=300steps")
    before = files_in(box.path / "out")
    # A fork continues without a recording, as a new run does.
    fork = on_full_disk("fork", "out", "--at=3500", "--out=fork", "--threads=1")
    assert fork.returncode == 0 and "recording stopped" in fork.stderr, fork.stderr
    assert results(box, "fork") == results(box, "out")
    resume = on_full_disk("resume", "out", "--set=training.steps=1100", "--threads=1")
    assert resume.returncode == 1 and "out is unchanged" in resume.stderr, resume.stderr
    assert "the run continues" not in resume.stderr
    assert files_in(box.path / "out") == before


def test_a_run_that_was_killed_as_it_started_can_be_started_again(box):
    box.train("s", "training.epochs=1", out="whole")
    out = box.path / "out"
    out.mkdir()
    (out / "run.caps").touch()
    # A part of a finished run must stay.
    listed = (box.path / "whole/files.txt").read_text()
    (out / "files.txt").write_text(listed)
    assert "is not empty" in box.train("s", "training.epochs=1", code=2)
    # A run that is killed still lists all the files that it might have written.
    (out / "files.txt").write_text(listed + "run.caps-journal\n")
    box.train("s", "training.epochs=1")
    assert results(box, "out") == results(box, "whole")


def test_a_resumed_run_that_was_killed_before_its_summary_is_completed(box):
    box.train("s", "training.epochs=2")
    # Until its end, a resumed run has the summary of its stop.
    file = box.path / "out/summary.json"
    text = file.read_text().replace('"exit_code": 0', '"exit_code": 130')
    file.write_text(text.replace('"ok"', '"interrupted"'))
    box.command("resume", "out", "--threads=1")
    assert "from the recording" in log_of(box)
    assert summary(box)["status"] == "ok"
