"""A run keeps its Python files, so that editing or deleting them does not affect it."""

import hashlib
import os
import shutil
import subprocess

import pytest
import torch

import caps_runtime as caps
from extensions.test_protocols import EXAMPLES

SCENARIO = """
nodes.count = 2
task.python = "code/task.py:task"
protocol.python = "code/algorithm.py:DSGD"
training = { steps = 6, batch_size = 4 }
evaluation.every = "2 steps"
"""
TASK = """
import sys
from pathlib import Path

import torch

import caps_runtime as caps
from layers.net import network

ROOT = Path(__file__).parents[1]
sys.path.append(str(ROOT / "common"))


def loss(model, batch):
    from losses import squared

    return squared(model(batch[0]))


def task():
    data = torch.utils.data.TensorDataset(torch.load(ROOT / "data.pt"))
    return caps.Task(network(), data, data, loss=loss)
"""
LOSSES = """
import inspect


def squared(x):
    return (x * x).mean()


assert "mean" in inspect.getsource(squared)  # as tracebacks and compilers read it
"""
FILES = {
    "code/task.py": TASK,
    "code/layers/net.py": "import torch\ndef network(): return torch.nn.Linear(3, 1)\n",
    "code/algorithm.py": "from gossip.inner import DSGD\n",
    "code/gossip/__init__.py": "",
    "code/gossip/inner.py": (EXAMPLES / "dsgd.py").read_text(),
    "common/losses.py": LOSSES,
}
EDITED = "raise RuntimeError('edited')\n"
NOTICE = "using the run's copy"
VERIFY = "replay", "out", "--verify", "--threads=1"


def write(box, files):
    for name, text in files.items():
        (box.path / name).parent.mkdir(parents=True, exist_ok=True)
        (box.path / name).write_text(text)


def create_project(box):
    write(box, {**FILES, "s.toml": SCENARIO})
    torch.save(torch.linspace(0, 1, 48).view(16, 3), box.path / "data.pt")


@pytest.fixture(scope="module")
def recorded(shared_sandbox):
    create_project(shared_sandbox)
    shared_sandbox.train("s", out="original")
    return shared_sandbox


@pytest.fixture
def box(recorded):
    """A project whose Python files now raise an error, with a fresh copy of its run in `out`."""
    shutil.rmtree(recorded.path / "out", ignore_errors=True)
    shutil.copytree(recorded.path / "original", recorded.path / "out")
    write(recorded, dict.fromkeys(FILES, EDITED))
    return recorded


def test_only_the_users_files_are_kept(box):
    write(box, FILES)
    checked = subprocess.check_output(["sha256sum", "-c", box.path / "out/sources/sha256sums.txt"])
    assert set(checked.decode().splitlines()) == {f"{box.path / name}: OK" for name in FILES}
    assert NOTICE not in box.command(*VERIFY, "--trust")


@pytest.mark.parametrize(
    "command",
    ["replay out --verify", "evaluate out", "report-data out", "resume out --set=training.steps=8"],
)
def test_commands_use_the_copies_and_say_so(box, command):
    output = box.command(*command.split(), "--trust", "--threads=1")
    assert output.count(NOTICE) == len(FILES) and "edited" not in output
    assert len(list(box.path.glob("out/sources/*.py"))) == len(FILES)


@pytest.mark.long
def test_a_fork_needs_neither_the_originals_nor_its_parent(box):
    for name in "code", "common":
        shutil.rmtree(box.path / name)
    flags = "--at=9", "--trust", "--threads=1"
    output = box.command("fork", "out", *flags, "--out=fork", "--set=link.latency=1s")
    assert "task.py is missing" in output
    shutil.rmtree(box.path / "out")
    box.command("fork", "fork", *flags, "--out=out")
    torch.testing.assert_close(box.weights(), box.weights("original"), rtol=0, atol=0)


def test_one_command_uses_the_code_of_each_run(box):
    write(box, {name: text.replace("x * x", "x * x + 5") for name, text in FILES.items()})
    box.train("s", out="later")
    files = "out/0.safetensors", "later/0.safetensors"
    output = box.command("evaluate", *files, "--trust", "--threads=1")
    for run in "out", "later":
        row = [row for row in box.metrics(run) if row["node"] == "0"][-1]
        assert f"{float(row['test_loss']):.4f}" in output


@pytest.mark.long
def test_node_processes_resume_with_the_copies(sandbox):
    create_project(sandbox)
    sandbox.train("s", flags=["--processes=2"])
    write(sandbox, dict.fromkeys(FILES, EDITED))
    flags = "--processes=2", "--threads=1", "--trust", "--set=training.steps=8"
    assert sandbox.command("resume", "out", *flags).count(NOTICE) == len(FILES)


def test_a_script_and_its_late_imports_are_kept(sandbox):
    files = {
        "script.py": "import time\ntime.sleep(1)\nimport late",
        "late.py": "print('as it was')",
    }
    write(sandbox, {**files, "ranks.toml": "nodes.count = 1"})
    sandbox.command("launch", "--scenario=ranks.toml", "--out=out", "script.py")
    write(sandbox, dict.fromkeys(files, EDITED))
    assert "as it was" in sandbox.command(*VERIFY, "--trust")


def test_a_moved_run_finds_its_pickle(tmp_path, capsys):
    task = caps.Task(torch.nn.Linear(2, 2), [(torch.ones(2), 0)] * 3)
    caps.run({"training.steps": 2}, task, out=tmp_path / "old", threads=1)
    run = caps.load((tmp_path / "old").rename(tmp_path / "new"), trust=True)
    run.fork(3, out=tmp_path / "fork", threads=1)
    assert NOTICE in capsys.readouterr().err


def plant(folder, file, code):
    """Replaces the copy of `file` and its digest."""
    index, digest = folder / "sha256sums.txt", hashlib.sha256(code.encode()).hexdigest()
    others = [line for line in index.read_text().splitlines(True) if str(file) not in line]
    index.write_text("".join(others) + f"{digest}  {file}\n")
    (folder / f"{digest[:12]}-{file.name}").write_text(code)
    (folder / "files.txt").write_text("\n".join(os.listdir(folder)))


@pytest.mark.long
def test_copies_run_only_if_the_run_is_trusted(box):
    study = 'base = "s.toml"\nseeds = [1]\nmetric = "mean_test_loss"\n'
    write(box, {**FILES, "a.study.toml": study})
    command = "study", "a.study.toml", "--out=study", "--threads=1"
    box.command(*command)
    (summary,) = box.path.glob("study/**/seed-1/summary.json")
    summary.unlink()
    for run in summary.parent, box.path / "out":
        plant(run / "sources", box.path / "common/losses.py", f"open('{box.path}/ran', 'w')")
    assert "pass --trust" in box.command(*VERIFY, code=2)
    box.command(*command)  # trusts only the study's own files
    assert summary.exists() and not (box.path / "ran").exists()


@pytest.mark.parametrize(
    ("damage", "code"),
    [
        (lambda file: file.write_text("\x1b[2J"), 3),
        (lambda file: file.symlink_to("/dev/zero"), 2),
        (os.mkfifo, 2),
    ],
)
@pytest.mark.parametrize("name", ["*-net.py", "sha256sums.txt"])
def test_damaged_copies_are_refused(box, name, damage, code):
    (file,) = box.path.glob(f"out/sources/{name}")
    file.unlink()
    damage(file)
    assert file.name in box.command(*VERIFY, "--trust", code=code)
