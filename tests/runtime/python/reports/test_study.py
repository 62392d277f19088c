"""`caps_runtime study` and `caps_runtime.study`, end to end."""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from matplotlib.figure import Figure

import caps_runtime as caps
from caps_runtime.studies.definition import metric_of_field
from caps_runtime.studies.directory_lock import directory_lock
from caps_runtime.studies.metric_check import RUN_FIELDS

BASE = """
nodes.count = 2
data = {name = "synthetic", train = 40, test = 20}
model.name = "logistic"
training = {batch_size = 10, epochs = 2}
protocol.name = "async_sgd"
"""
STEPS = """
base = "base.toml"
seeds = [3, 4]
metric = "steps"
scale = 2
digits = 1
tolerance = 3
target = 0.01
secondary = [
  {metric = "seconds_to_target", title = "Seconds to 1 %", digits = 4},
  {metric = "bytes_sent", scale = 1e-3},
  {metric = "epsilon"},
]
[[table]]
title = "Number of <steps>"
column = [{name = "1 epoch", set = ["training.epochs=1"]}, {name = "2 epochs"}]
row = [
  {name = "small", set = ["optimizer.lr=0.1"], published = [10.5, "NC"]},
  {name = "broken", set = ["optimizer.lr=1e300"], published = ["NC", ""]},
]
"""
COMMAND = "study", "steps.study.toml", "--threads=1"
CELLS = Path("runs/steps/number-of-steps")


@pytest.fixture(scope="module")
def original(shared_sandbox):
    """Runs the first seed of the study. Returns the directory and the output."""
    (shared_sandbox.path / "base.toml").write_text(BASE)
    (shared_sandbox.path / "steps.study.toml").write_text(STEPS)
    return shared_sandbox.path, shared_sandbox.command(*COMMAND, "--seeds=1", "--jobs=2")


@pytest.fixture
def finished(original, sandbox, monkeypatch):
    """Returns a sandbox with a copy of the original, as the current directory."""
    shutil.copytree(original[0], sandbox.path, dirs_exist_ok=True)
    monkeypatch.chdir(sandbox.path)
    return sandbox


@pytest.fixture
def empty(sandbox, monkeypatch):
    (sandbox.path / "base.toml").write_text(BASE)
    monkeypatch.chdir(sandbox.path)
    return sandbox


def study(table, base="base.toml", *, jobs=2, out=None, **keys):
    """Runs a study with one table."""
    definition = {"base": base, "seeds": [1], "table": [{"title": "t", **table}], **keys}
    return caps.study(definition, out=out, jobs=jobs, threads=1, quiet=True)


def summary(run):
    return json.loads((CELLS / run / "summary.json").read_text())


def test_tables_show_results_next_to_published_values(original, finished):
    text = Path("runs/steps/study.md").read_text()
    assert original[1].startswith("steps: 0 of 4 runs done, 4 remaining, 2 at a time; output in ")
    assert "] number-of-steps/broken/1-epoch seed 3: diverged (NC), " in original[1]
    assert original[1].endswith(text)
    # Steps of two workers with 20 samples each, scaled by 2.
    assert text.startswith(
        "## Number of <steps>\n\n|  | 1 epoch | 2 epochs |\n|---|---|---|\n"
        "| small | 8.0 (10.5) | 16.0 (NC) * |\n| broken | NC (NC) | NC |\n"
    )
    assert "seeds 3 (published values in parentheses); NC: did not converge; *: differs" in text
    assert "4 runs: " in text
    assert "2 of 4 finished runs diverged." in text
    assert not list(CELLS.glob("**/seed-4"))


def test_secondary_metrics_have_their_own_tables(finished):
    text = Path("runs/steps/study.md").read_text()
    # Both runs reach the target in the first epoch.
    seconds = summary("small/1-epoch/seed-3")["virtual_seconds"]
    assert "### Seconds to 1 %\n" in text
    assert f"| small | {seconds:.4f} | {seconds:.4f} |\n| broken | - | - |\n" in text
    assert f" {summary('small/2-epochs/seed-3')['bytes_sent'] / 1e3:.2f} |\n" in text
    assert "No run has a value for 'epsilon'" in text
    means = pd.read_csv(CELLS / "results.csv", index_col=["row", "column", "metric"])["mean"]
    assert means["small", "1 epoch", "seconds_to_target"] == pytest.approx(seconds)
    assert f"small, 1 epoch: {seconds:.4g}" in (CELLS / "seconds_to_target.svg").read_text()


def test_the_page_leads_with_the_figure_and_the_findings(finished):
    page = Path("runs/steps/study.html").read_text()
    assert page.index("<svg") < page.index("<p>1 epoch: ") < page.index("<table")
    assert " Diverged: broken." in page
    assert "<steps>" not in page
    assert page.count("<table") == 1
    # One figure per metric that has values, and the two-epoch curves by epoch, time and bytes.
    assert page.count("<svg") == 3 + 3


def test_json_and_more_seeds(finished):
    result = json.loads(finished.command(*COMMAND, "--only=small/1", "--json"))
    (table,) = result.pop("tables")
    assert result.pop("wall_seconds")["runs"] == 5
    assert result == {
        "study": "steps",
        "folder": "runs/steps",
        "exit_code": 0,
        "value": "steps",
        "scale": 2,
        "seeds": [3, 4],
        "tolerance": 3,
        "runs_made": 1,
        "runs_before": 1,
    }
    assert (table["title"], table["columns"]) == ("Number of <steps>", ["1 epoch", "2 epochs"])
    assert [row["name"] for row in table["rows"]] == ["small", "broken"]
    cell = table["rows"][0]["cells"][0]
    assert cell.pop("also")["epsilon"] == {"runs": 0, "mean": None, "deviation": None}
    assert cell == {
        "name": "number-of-steps/small/1-epoch",
        "value": {"runs": 2, "mean": 8, "deviation": 0},
        "stopped": [],
        "diverged": 0,
        "failed": 0,
        "degraded": 0,
        "warnings": [],
        "published": {"values": [10.5], "diverged": 0},
        "differs": False,
    }


def test_completed_runs_are_reused_unless_corrupt_or_of_another_scenario(finished):
    weights = (CELLS / "small/2-epochs/seed-3/2.safetensors").read_bytes()
    changed = summary("small/1-epoch/seed-3") | {"steps": 7}
    (CELLS / "small/1-epoch/seed-3/summary.json").write_text(json.dumps(changed))
    (CELLS / "small/2-epochs/seed-3/summary.json").write_text('{"exit_code": 0, ')
    results = caps.study("steps.study.toml", seeds=1, quiet=True)
    assert results.tables["Number of <steps>"].loc["small"].tolist() == [14, 16]
    assert results.runs["status"].tolist() == ["completed"] * 2 + ["diverged"] * 2
    assert results.statistics.loc[0, ["table", "mean"]].tolist() == ["Number of <steps>", 14]
    # The first execution was one of two concurrent jobs.
    assert (results.runs["folder"][1] / "2.safetensors").read_bytes() == weights
    results = caps.study("steps.study.toml", {"training.batch_size": 5}, seeds=1, only="small/1")
    assert "| small | 16.0 (10.5) * | - (NC) |\n| broken | - (NC) | - |" in results.markdown


def test_a_run_that_stopped_at_its_target_is_reused(finished):
    command = (
        *COMMAND,
        "--seeds=1",
        "--only=small/2",
        "--set=stopping={metric='test_loss', target=99}",
    )
    run = "small/2-epochs/seed-3"
    finished.command(*command)
    first = summary(run)
    assert first["stopping"]["reason"] == "target"
    finished.command(*command)
    assert summary(run) == first  # including its wall time


def test_untrusted_text_breaks_neither_the_terminal_nor_the_table(finished):
    run = "small/1-epoch/seed-3"
    hostile = summary(run) | {"warnings": ["\x1b]0;title\a"]}
    (CELLS / run / "summary.json").write_text(json.dumps(hostile))
    Path("steps.study.toml").write_text(STEPS.replace('"small"', '"small|"'))
    output = finished.command(*COMMAND, "--seeds=1")
    assert "small/1-epoch: ?]0;title?" in output and "| small\\| | 8.0" in output
    Path("steps.study.toml").write_text('"\\u001b" = 1' + STEPS)
    assert "unknown key '?'" in finished.command(*COMMAND, code=2)


def test_a_study_fails_if_all_selected_runs_diverged(finished):
    with pytest.raises(caps.RunError, match="all runs diverged") as caught:
        caps.study("steps.study.toml", seeds=1, only="broken", quiet=True)
    assert caught.value.exit_code == 4


def test_a_study_locks_its_directory(finished):
    with directory_lock(Path("runs/steps")):
        with pytest.raises(caps.RunError, match="in use by another command"):
            caps.study("steps.study.toml")
        assert "in use by another command" in finished.command(*COMMAND, code=1)
    assert not Path("runs/steps/.caps-lock").exists()


def test_a_run_that_cannot_start_is_reported(finished):
    options = "--seeds=1", "--only=small/1", "--set=nodes.count=3", "--set=partition.kind=labels"
    output = finished.command(*COMMAND, *options, code=2)
    assert "seed 3: failed: " in output
    assert "| small | -, 1 failed (10.5) |" in output


def test_all_scenarios_are_validated_before_the_first_run(empty):
    with pytest.raises(caps.RunError, match=r"t/b/value: .*optimizer\.lr"):
        study({"row": [{"name": "a"}, {"name": "b", "set": ["optimizer.lr=fast"]}]})
    assert os.listdir("runs/study-t") == []
    with pytest.raises(caps.RunError, match=r"study\['table'\]\[0\]\['folds'\]: folds: expected"):
        study({"folds": 1})


@pytest.mark.parametrize(
    ("keys", "advice"),
    [
        ({"metric": "test_acc"}, "did you mean 'mean_test_acc'"),
        ({"metric": "mean_val_acc"}, "set folds or data.validation"),
        ({"secondary": [{"metric": "mean_test_los"}]}, "did you mean 'mean_test_loss'"),
    ],
)
def test_an_unknown_metric_is_refused_before_training(empty, keys, advice):
    with pytest.raises(caps.RunError, match=rf"\['metric'\]: .*{advice}"):
        study({"grid": {"optimizer.lr": [0.1, 0.2]}}, **keys)
    assert not Path("runs").exists()


def test_every_number_in_a_summary_can_be_a_metric(finished):
    fields = summary("small/1-epoch/seed-3")
    numbers = {key for key, value in fields.items() if value is None or type(value) in (int, float)}
    assert {key for key in numbers if not metric_of_field(key)} - set(RUN_FIELDS) == {"error"}


def test_a_plot_shows_the_mean_and_deviation_over_seeds(empty):
    table = {"set": {"protocol.name": "dsgd"}, "grid": {"optimizer.lr": np.array([0.1, 1e300])}}
    with pytest.warns(RuntimeWarning, match="0.1, is the smallest value tried"):
        results = study(table, seeds=range(2))
    epochs = [caps.load(folder).metrics.groupby("epoch") for folder in results.runs["folder"][:2]]
    losses = pd.concat([by_epoch["test_loss"].mean() for by_epoch in epochs], axis=1)
    mean, deviation = losses.mean(axis=1), losses.std(axis=1)
    costs = {"time": epochs[0]["virtual_time"].mean(), "bytes": epochs[0]["bytes_sent"].sum()}
    for axis, cost in costs.items():
        axes = results.plot("test_loss", x=axis, ax=Figure().subplots())
        assert axes.lines[0].get_xydata() == pytest.approx(np.c_[cost, mean])
        band = np.unique(axes.collections[0].get_paths()[0].vertices[:, 1])
        assert band == pytest.approx(np.unique([mean - deviation, mean + deviation]))
    assert axes.get_legend_handles_labels()[1] == ["lr 0.1", "lr 1e+300 (0 of 2 runs, 2 diverged)"]
    for argument, choice in {"metric": "test_loss", "rows": "lr 0.1", "table": "'t'"}.items():
        with pytest.raises(ValueError, match=choice):
            results.plot(**{argument: "typo"})


SCRIPT = """
import caps_runtime as caps, net, torch

class Scaled(caps.PeerProtocol):
    factor = caps.option(1.0, "multiplies the gradient")

    def local_step(self, node):
        node.optimizer_step(self.factor * node.gradient)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        node.weights = node.average(node.weights, "weights")

def make_task():
    def loss(model, _):
        return model.weight.sum(), {"weight": model.weight.sum().item()}

    return caps.Task(net.make(), [0, 1], [2], loss=loss)

rows = [
    {"name": "built in", "set": {"protocol.name": "dsgd"}},
    {"name": "scaled", "set": {"protocol": {"factor": 3}}},
]
definition = {
    "base": {"nodes.count": 2, "training.steps": 1, "optimizer.lr": 0.5},
    "seeds": [1],
    "metric": "mean_test_weight",
    "table": [{"title": "t", "task": make_task, "row": rows}],
}
print(caps.study(definition, protocol=Scaled, threads=1).tables["t"]["value"].tolist())
"""
NET = """
import torch

def make():
    model = torch.nn.Linear(1, 1, bias=False)
    torch.nn.init.constant_(model.weight, 2)
    return model
"""


def run_script(script=SCRIPT, net=NET):
    Path("script.py").write_text(script)
    Path("net.py").write_text(net)
    result = subprocess.run([sys.executable, "-B", "script.py"], capture_output=True, text=True)
    return result.stdout + result.stderr


def test_a_study_takes_a_task_and_a_protocol(empty):
    assert "[1.5, 0.5]" in run_script()  # the weight starts at 2, and its gradient is 1


@pytest.mark.long
def test_runs_of_python_objects_are_reused_until_their_code_changes(empty):
    assert "did you mean 'mean_test_weight'" in run_script(SCRIPT.replace("_weight", "_wieght"))
    assert "0 of 2 runs done" in run_script()
    assert "2 of 2 runs done" in run_script()
    doubled = SCRIPT.replace("(self.factor", "(2 * self.factor")
    output = run_script(doubled)
    assert "1 of 2 runs done" in output and "[1.5, -1.0]" in output
    assert len(list(Path("runs/study-t").glob("*.pt"))) == 2
    assert "[3.5, 1.0]" in run_script(doubled, NET.replace("2", "4"))


def test_a_result_that_is_older_than_its_data_gets_a_warning(empty):
    data = Path("table.csv")
    data.write_text("a,label\n" + "".join(f"{row},{row % 2}\n" for row in range(50)))
    table = {"set": ["data={name='csv', path='table.csv'}"], "grid": {"optimizer.lr": [0.1]}}
    for _ in range(2):  # the second study reuses the run
        assert "was modified" not in study(table, out="out").markdown
    os.utime(data, (time.time() + 60,) * 2)
    assert "table.csv was modified" in study(table, out="out").markdown


def test_runs_whose_peers_drift_apart_are_marked(empty):
    settings = ["protocol={name='local_sgd', local_steps=3, final_sync=false}", "nodes.count=3"]
    results = study({"set": settings, "grid": {"optimizer.lr": [0.01, 1000]}})
    assert results.statistics.set_index("row")["degraded"].to_dict() == {"lr 0.01": 0, "lr 1000": 1}
    for name in ("study.md", "study.html"):
        text = (results.folder / name).read_text()
        assert ", 1 degraded" in text
        assert "consensus distance grew to" in text


def test_the_best_configuration_of_an_unfinished_search_is_provisional(empty):
    search = {"title": "t", "grid": {"optimizer.lr": [0.1, 0.2]}}
    definition = {"base": "base.toml", "seeds": [1], "table": [search]}
    partial = caps.study(definition, only="lr 0.1", threads=1, quiet=True).markdown
    assert "\n1 run: " in partial
    assert "Best configuration of t so far: " in partial
    assert "value tried" not in partial
    assert "Best configuration of t: " in caps.study(definition, threads=1, quiet=True).markdown


def test_a_cross_validated_search_saves_the_best_configuration(empty):
    table = {"folds": 2, "grid": {"optimizer.lr": [0, 0.1]}}
    results = study(table, metric="mean_train_loss")
    assert results.tables["t"].index.tolist() == ["lr 0.1", "lr 0"]
    assert "4 runs: " in results.markdown
    assert "published" not in results.markdown
    assert "NC:" not in results.markdown
    fold = caps.load(results.folder / "t/lr-0.1/value/seed-1-fold-1")
    assert fold.summary["mean_val_acc"] is not None
    assert "folds = 2" in (fold.folder / "scenario.toml").read_text()
    assert "folds = 2" not in results.best["t"].read_text()
    assert "lr = 0.1\n" in results.best["t"].read_text()


@pytest.mark.parametrize("stopping", ["median", "halving"])
@pytest.mark.parametrize("sequential", [False, pytest.param(True, marks=pytest.mark.long)])
def test_a_search_stops_bad_trials_reproducibly(empty, stopping, sequential):
    base = {"nodes.count": 1, "data.name": "least_squares", "model.name": "least_squares"}
    base["training.epochs"] = 2
    table = {"grid": {"optimizer.lr": [1e-5, 1e-4, 2e-5, 1e-9, 1e300]}, "stopping": stopping}
    keys = {"target": 1e6, "secondary": [{"metric": "seconds_to_target"}]}
    results = study(table, base, jobs=4, **keys)
    assert "|---|---|\n| lr 1e-04 | " in results.markdown  # without accuracy, the loss is minimized
    assert "| lr 1e-09 | stopped after epoch 1: " in results.markdown
    assert "| lr 1e+300 | NC |" in results.markdown
    assert "never" not in results.markdown
    page = (results.folder / "study.html").read_text()
    assert "mean_test_loss" in page
    assert "Test loss by time" in page

    def modified():
        return [file.stat().st_mtime_ns for file in results.folder.glob("**/metrics.csv")]

    before = modified()
    again = study(table, base, jobs=1, out="other" if sequential else None, **keys)
    assert again.markdown.partition("Mean ±")[0] == results.markdown.partition("Mean ±")[0]
    assert modified() == before


def test_an_interrupted_study_resumes_its_runs(empty):
    Path("a.study.toml").write_text("""
        base = "base.toml"
        seeds = [1]
        table = [{title = "t", grid = {"training.epochs" = [100000]}}]
    """)
    run = Path("runs/a/t/epochs-100000/value/seed-1")

    def interrupt_after(epochs, number):
        with empty.start("study", "a.study.toml", "--threads=1") as process:
            try:
                while process.poll() is None and len(values()) <= epochs:
                    time.sleep(0.02)
                process.send_signal(number)
                output = process.communicate(timeout=300)[0]
            finally:
                process.kill()
        assert process.returncode == 130, output
        assert "| epochs 100000 | - |" in output
        assert caps.load(run).summary["exit_code"] == 130

    def values():
        return (run / "values.csv").read_text().split() if (run / "values.csv").exists() else []

    interrupt_after(2, signal.SIGINT)
    first = values()
    interrupt_after(caps.load(run).metrics["epoch"].max() + 2, signal.SIGTERM)
    assert values()[: len(first)] == first
    assert "scenario from the recording" in (run / "log.txt").read_text()
