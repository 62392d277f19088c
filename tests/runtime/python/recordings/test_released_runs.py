"""The runs that the programs of earlier releases have made still open whole.

Each archive holds a project with its runs, and is unpacked in another directory than it was made
in. The reference for a continued run is the old program's own uninterrupted run. See "Saved runs"
in tests/README.md.
"""

import json
import shutil
import sqlite3
from contextlib import ExitStack, closing
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pandas as pd
import pytest
import torch

import caps_runtime as caps

RELEASED = Path(__file__).parent / "released_runs"
SCHEMAS = sorted(int(file.name.split(".")[0][7:]) for file in RELEASED.glob("schema-*.tar.xz"))
NAMES = ["peers", "allreduce", "local_updates", "server", "federated", "task"]
FLAGS = "--trust", "--threads=1"

each_name = pytest.mark.parametrize("name", NAMES)


@pytest.fixture(params=SCHEMAS)
def schema(request):
    return request.param


@pytest.fixture
def runs(sandbox, schema):
    shutil.unpack_archive(RELEASED / f"schema-{schema}.tar.xz", sandbox.path)
    return sandbox.path / "project/runs"


def contents(run):
    return {file: file.read_bytes() for file in run.rglob("*") if file.is_file()}


def metadata(run):
    with closing(sqlite3.connect(f"{(run / 'run.caps').as_uri()}?immutable=1", uri=True)) as file:
        return dict(file.execute("SELECT key, value FROM meta"))


def assert_same_results(run, reference):
    from safetensors.torch import load_file

    found, expected = (
        {file.name: load_file(file) for file in folder.glob("*.safetensors")}
        for folder in (run, reference)
    )
    assert expected
    torch.testing.assert_close(found, expected, rtol=1e-4, atol=1e-5)
    found, expected = (caps.load(folder).metrics for folder in (run, reference))
    columns = ["node", "step", "virtual_time", "train_loss", "test_loss", "lr", "bytes_sent"]
    pd.testing.assert_frame_equal(found[columns], expected[columns], rtol=1e-3)


@each_name
def test_a_stopped_run_resumes_from_its_snapshot(sandbox, runs, name):
    stopped = runs / f"{name}-stopped"
    output = sandbox.command("resume", stopped, *FLAGS)
    after = json.loads(metadata(stopped)["boundary"])["after"]
    assert f"resuming from the run snapshot after event {after} " in output
    assert_same_results(stopped, runs / name)
    # The work before the snapshot is unknown.
    summary = caps.load(stopped).summary
    assert summary["goodput"] is None
    assert "sampled" not in (summary.get("clients") or {})


@each_name
def test_a_finished_run_opens_and_forks(sandbox, runs, name):
    before = contents(runs / name)
    run = caps.load(runs / name, trust=True)
    events = len(run.events)
    assert events == run.summary["recording"]["events"]
    sandbox.command("check-recording", runs / name)
    with run.replay(threads=1) as cursor:
        cursor.goto(events // 2)
        assert cursor.position == events // 2
    sandbox.command("fork", runs / name, f"--at={events - 20}", "--out=fork", *FLAGS)
    if name != "server":  # it has kept only its last snapshot, so this fork starts anew
        assert "boundary" in metadata(sandbox.path / "fork")
    assert_same_results(sandbox.path / "fork", runs / name)
    assert contents(runs / name) == before


def test_the_trace_of_a_federated_run_of_schema_9_keeps_crashing_its_clients(sandbox):
    shutil.unpack_archive(RELEASED / "traced-9.tar.xz", sandbox.path)
    whole, stopped = (sandbox.path / f"project/runs/traced{end}" for end in ("", "-stopped"))
    assert "resuming from the run snapshot" in sandbox.command("resume", stopped, *FLAGS)
    assert_same_results(stopped, whole)
    sandbox.command(
        "fork", stopped, f"--at={len(caps.load(stopped).events) - 20}", "--out=fork", *FLAGS
    )
    assert_same_results(sandbox.path / "fork", whole)


@pytest.mark.matrix(2)
def test_they_have_a_report(sandbox, runs):
    names = "peers", "fork", "federated", "server-stopped"
    output = sandbox.command("report", *(runs / name for name in names), "--out=report.html")
    assert "report.html: 4 runs" in output


def ask_viewer(sandbox, folders, line):
    """Returns the viewer's answer to a debugger command for the last of the runs."""
    with sandbox.start("viewer", *folders) as viewer, ExitStack() as cleanup:
        cleanup.callback(viewer.kill)
        origin, token = viewer.stdout.readline().strip().split("/?token=")
        body = json.dumps({"recording": len(folders) - 1, "line": line}).encode()
        request = Request(f"{origin}/api/1/command", body, {"Authorization": f"Bearer {token}"})
        with build_opener(ProxyHandler({})).open(request, timeout=120) as response:
            return json.load(response)["text"]


def test_the_viewer_opens_them(sandbox, runs):
    assert "300" in ask_viewer(sandbox, [runs / "peers", runs / "fork"], "goto 300")


def test_a_fork_keeps_its_changes_in_a_longer_run(sandbox, runs):
    sandbox.command("resume", runs / "fork", "--set=training.steps=80", *FLAGS)
    assert "1Mbit/s" in metadata(runs / "fork")["changes"]
    assert caps.load(runs / "fork").metrics["step"].max() == 80


def test_their_weights_can_be_evaluated(sandbox, runs):
    loss = caps.load(runs / "federated").metrics["test_loss"].dropna().iloc[-1]
    assert f"{loss:.4f}" in sandbox.command("evaluate", runs / "federated")


def test_their_scenario_runs_again(sandbox, runs):
    sandbox.train(runs / "allreduce/scenario")
    assert_same_results(sandbox.path / "out", runs / "allreduce")


@pytest.mark.parametrize("schema", [15])
def test_a_study_reuses_its_runs(sandbox, runs):
    trial = runs / "study/scaffold/seed-1"
    before = contents(trial)
    study = "study", runs.parent / "study.toml", "--out", runs / "study"
    sandbox.command(*study)
    assert contents(trial) == before
    table = runs.parent / "table.csv"
    table.write_text(table.read_text() + "1,2,3,0\n")
    sandbox.command(*study)
    assert contents(trial) != before


@pytest.mark.parametrize("schema", [9])
def test_a_study_finds_runs_in_the_directories_of_schema_9(sandbox, runs):
    """Such a study ran each scenario as any other run, in "table/row/column/seed-N"."""
    project, table = runs.parent, runs / "study/my-table"
    for name in "federated", "task", "allreduce":
        shutil.copytree(runs / name, table / name / "value/seed-1")
    # A study repeats the Python code of a project that has moved.
    index = table / "task/value/seed-1/sources/sha256sums.txt"
    index.write_text(f"{index.read_text().split()[0]}  {project / 'task.py'}\n")
    (project / "intervals.toml").write_text((RELEASED / "project/intervals.toml").read_text())
    (project / "study.toml").write_text("""
        seeds = [1]
        metric = "mean_test_loss"
        base = "federated.toml"
        methods.renamed = {}
        methods.task.base = "task.toml"
        methods.federated.training.rounds = 2
    """)

    def folders():
        trials = caps.study(project / "study.toml", out=table.parent, jobs=1, quiet=True).runs
        return [folder.relative_to(table.parent).parts[:-1] for folder in trials["folder"]]

    before = contents(table)
    reused = [("my-table", name, "value") for name in ("federated", "task")]
    assert folders() == [*reused, ("federated",)]
    data = project / "table.csv"
    data.write_text(data.read_text() + "1,2,3,0\n")
    assert folders()[0] == ("renamed",)
    assert contents(table) == before
