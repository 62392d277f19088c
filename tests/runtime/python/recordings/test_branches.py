"""Positions in `--at`, forks at the start, and the branches of the debugger."""

import json
import os
import pty
import select
import sqlite3
import subprocess
from contextlib import closing, contextmanager

import pytest

from conftest import EXECUTABLE

PDMM = """
nodes.count = 3
communication = { kind = "round", steps = 2, mode = "async" }
data = { name = "synthetic", samples_per_node = 32 }
model.name = "logistic"
training = { epochs = 2, batch_size = 4 }
protocol.name = "pdmm_sgd"
evaluation.test_samples = 20
node = [{ id = 2, slowdown = 3 }]
"""
SLOW_WORKER = """
nodes.count = 3
data = { name = "synthetic", samples_per_node = 32 }
model.name = "logistic"
training = { steps = 8, batch_size = 4 }
protocol.name = "async_sgd"
node = [{ id = 2, slowdown = 100 }]
"""
SYNC = "communication.mode=sync"
ADVICE = "fork with --at start"


@pytest.fixture(scope="module")
def box(shared_sandbox):
    (shared_sandbox.path / "pdmm.toml").write_text(PDMM)
    shared_sandbox.train("pdmm")
    return shared_sandbox


def rows(box, run, sql):
    with closing(sqlite3.connect(box.path / run / "run.caps")) as file:
        return file.execute(sql).fetchall()


def events(box, run):
    return rows(box, run, "SELECT time, kind, destination, digest, state FROM event")


def script(box, *commands, run="out", flags=(), code=0):
    """Returns the JSON result of each debugger command."""
    lines = [f"--command={command}" for command in commands]
    output = box.command("replay", run, "--json", "--threads=1", *flags, *lines, code=code)
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


@contextmanager
def prompt(box, run="out"):
    """Yields a function that types keys at a terminal, and waits for texts in their order."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen(
        ["setsid", "--ctty", EXECUTABLE, "replay", run, "--threads=1"],
        cwd=box.path,
        env=box.environment | {"XDG_STATE_HOME": str(box.path), "TERM": "dumb"},
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
    )
    os.close(theirs)
    screen = ""

    def press(keys, *texts):
        nonlocal screen
        os.write(ours, keys.encode())
        for text in texts:
            while text not in screen:
                assert select.select([ours], [], [], 60)[0], screen
                screen += os.read(ours, 4096).decode()
            screen = screen.partition(text)[2]

    try:
        press("", "start> ")
        yield press
    finally:
        process.kill()
        process.wait()
        os.close(ours)


@pytest.mark.parametrize(
    "position, sql",
    [
        (["55ms"], "SELECT max(sequence) FROM event WHERE time <= 55e6"),
        (["step", "3"], "SELECT min(sequence) FROM event WHERE destination = 2 AND node_step = 3"),
        (["epoch 1"], "SELECT max(sequence) FROM metric WHERE epoch = 1"),
    ],
)
def test_at_takes_the_positions_of_goto(box, position, sql):
    [(event,)] = rows(box, "out", sql)
    assert script(box, "where", flags=["--at", *position])[0]["position"] == event
    box.command("fork", "--at", *position, "out", "--out=at", "--force", "--threads=1")
    [(parent,)] = rows(box, "at", "SELECT value FROM meta WHERE key = 'parent'")
    assert json.loads(parent)["after"] == event


@pytest.mark.parametrize("command", ["viewer out --at", "replay out --verify --resume-at"])
def test_a_position_that_was_not_reached_is_refused(box, command):
    assert "at epoch 9: no metrics" in box.command(*command.split(), "epoch", "9", code=2)


def test_the_prompt_forks_like_the_command(box):
    settings = "link.latency=7ms", 'node=[{id=0, step_time="13ms"}]'
    box.command(
        "fork", "out", "--at=55ms", "--out=command", *(f"--set={setting}" for setting in settings)
    )
    line = f"fork --set='{settings[0]}' {settings[1]} --out prompt"
    here, fork, later, parent, back, listed, compared = script(
        box, "goto 55ms", line, "goto 118ms", "branch 1", "branch 2", "branch", "compare"
    )
    assert events(box, "prompt") == events(box, "command") != events(box, "out")
    assert (fork["branch"], fork["position"]) == (2, here["position"])
    loss = next(row for row in fork["results"] if row["result"] == "mean_test_loss")
    for column, run in ("first", "out"), ("second", "command"):
        summary = json.loads((box.path / run / "summary.json").read_text())
        assert loss[column] == summary["mean_test_loss"]
    assert parent["position"] == sum(
        event[0] <= later["event"]["time"] for event in events(box, "out")
    )
    assert back["event"] == later["event"]
    assert listed["branches"][1]["from"] == f"1 at #{here['position']}"
    assert compared["diff"] == json.loads(box.command("diff", "out", "command", "--json"))


def test_a_fork_at_the_start_can_change_the_protocol(box):
    settings = "protocol.name=async_sgd", "nodes.count=4"
    table = box.train("pdmm", *settings, out="served").splitlines()
    assert [line.split()[0] for line in table if line.endswith("  server")] == ["4"]
    script(box, f"fork --at start {' '.join(settings)} --out anew", "exact on", "show 4 weights")
    assert events(box, "anew") == events(box, "served")
    # Only the running protocol refuses this change.
    line = "fork --at 20 protocol.compressor=top_k --out refused"
    [refusal] = script(box, line, run="served", code=2)
    assert ADVICE in refusal["error"]
    assert not (box.path / "refused").exists()


@pytest.mark.parametrize(
    "arguments, message",
    [
        (SYNC, ADVICE),
        ("protocol.compressor=top_k", "does not support"),
        ("communication.mod=sync", "did you mean"),
        ("--out out --force", "holds branch 1"),
        ("--at start task.python=replayed.py:make_task", "cannot load other code"),
    ],
)
def test_a_script_stops_at_a_refused_fork(box, arguments, message):
    _, refusal = script(box, "goto 20", f"fork {arguments}", "where", code=2)
    assert message in refusal["error"]
    assert (ADVICE in refusal["error"]) == (message == ADVICE)


def test_a_fork_runs_recorded_code_only_with_consent(box):
    box.train("ring", out="task")
    assert "--trust" in script(box, "fork --at 5", run="task", code=2)[0]["error"]
    with prompt(box, "task") as press:
        press("fork --at 5\r", "[y/N] ")
        press("y\r", "[2] #")
    # The child process checks again, in case the file was replaced after the question.
    with open(box.path / "outcome", "w+") as outcome:
        flags = "--at=5", "--approved-code=other.py:task", "--outcome-fd=1"
        command = [EXECUTABLE, "fork", "task", *flags]
        subprocess.run(command, cwd=box.path, env=box.environment, stdout=outcome, check=False)
        assert "would execute its code" in json.load(outcome)["failure"]


def test_the_question_about_code_is_wrapped(box, monkeypatch):
    run = "run-" + "with-a-long-name-" * 3
    box.train("ring", out=run)
    monkeypatch.delitem(box.environment, "CAPS_NO_WRAP", raising=False)
    with prompt(box, run) as press:
        press("fork --at 5\r", " \r\n  ", "Load it? [y/N] ")


def test_a_replaced_recording_is_not_forked(box):
    box.train("pdmm", out="replaced")
    with prompt(box, "replaced") as press:
        box.train("pdmm", SYNC, out="replaced", flags=["--force"])
        press("fork --at 5\r", "another run has replaced")


@pytest.mark.long
def test_the_prompt_offers_to_run_from_the_start_and_survives_ctrl_c(box):
    with prompt(box) as press:
        press("goto 20\r", "ms> ")
        press("fork communication.mo\tsync\r", "cannot change", "[Y/n] ")
        press("n\r", "canceled", "ms> ")
        press("fork --at start training.epochs=1000000\r", "epoch 1/")
        press("\x03", "canceled; 'caps_runtime resume", "\n#20 ")
        press(f"fork {SYNC} --out offered\r", "[Y/n] ")
        press("\r", "mean_test_loss", "[2] #")
        press("branch 1\r", "[1] #20 ")
    box.train("pdmm", SYNC, out="sync")
    assert events(box, "offered") == events(box, "sync") != events(box, "out")


def test_exact_mode_names_a_message_that_never_arrives(box):
    settings = "protocol.name=sync_sgd", 'fault=[{node=3, kind="crash", at="35ms"}]'
    box.train("pdmm", *settings, out="lost", code=5)
    assert "'exact on'" in box.command("replay", "lost", "--at=50ms", "--command=nodes")
    shown = script(box, "goto 50ms", "exact on", "show 0", run="lost")[-1]
    assert (shown["activity"], shown["for"], shown["since"]) == ("waiting", 3, 40e6)


@pytest.mark.parametrize("at", ["1", "50ms"])
@pytest.mark.matrix(2)
def test_a_new_crash_is_on_time(sandbox, at):
    """Worker 2 starts after event 1. It has no event during its first gradient, which takes 1 s."""
    (sandbox.path / "slow.toml").write_text(SLOW_WORKER)
    crash = "fault=[{node=2, at='505ms'}]"
    sandbox.train("slow", out="healthy")
    sandbox.train("slow", crash, out="planned")
    sandbox.command(
        "fork", "healthy", f"--at={at}", f"--set={crash}", "--out=injected", "--threads=1"
    )
    crashes = "SELECT time, node_step FROM event WHERE kind = 'crash'"
    assert (
        rows(sandbox, "injected", crashes)
        == rows(sandbox, "planned", crashes)
        == [(505_000_000, 0)]
    )
    for name, expected in sandbox.weights("planned", 3).items():
        assert sandbox.weights("injected", 3)[name].equal(expected)
    sandbox.command("replay", "injected", "--verify", "--threads=1")
    assert crash in (sandbox.path / "injected/scenario.toml").read_text().splitlines()[1]


@pytest.mark.parametrize(
    ("entry", "change"),
    [
        ("node=[{id=2, slowdown=5}]", "compute.step_time=50ms"),
        # This node keeps its own value, although that equals the parent's default.
        ("node=[{id=2, slowdown=100, step_time='10ms'}]", "compute.step_time=50ms"),
        ("edge=[{from=2, to=3, bandwidth='1Gbit/s'}]", "link.latency=50ms"),
        ("host=[{nodes=[2], latency='1ms'}]", "network.uplink=1Mbit/s"),
    ],
)
@pytest.mark.matrix(3)
def test_entries_inherit_a_forks_change_as_in_a_new_run(sandbox, entry, change):
    (sandbox.path / "slow.toml").write_text(SLOW_WORKER)
    sandbox.train("slow", entry, out="parent")
    sandbox.train("slow", entry, change, out="new")
    sandbox.command("fork", "parent", "--at=start", f"--set={change}", "--out=out")
    events = "SELECT time, kind, destination FROM event"
    assert rows(sandbox, "out", events) == rows(sandbox, "new", events)


def test_peers_cannot_change_their_local_steps(sandbox):
    (sandbox.path / "slow.toml").write_text(SLOW_WORKER)
    sandbox.train("slow", "protocol={name='diloco', local_steps=2}")
    fork = ["fork", "out", "--at=round 1", "--set=protocol.local_steps=3", "--out=other"]
    assert "local_steps: cannot change during a run" in sandbox.command(*fork, code=2)
