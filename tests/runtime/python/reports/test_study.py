"""`caps_runtime study` and `caps_runtime.study`, end to end."""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

import pandas as pd
import pytest

import caps_runtime as caps
from caps_runtime import _pickled, _scenario
from caps_runtime.studies import execution
from caps_runtime.studies.definition import metric_of_field
from caps_runtime.studies.directory_lock import directory_lock
from caps_runtime.studies.metric_check import RUN_FIELDS
from caps_runtime.studies.program import Queries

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

[methods]
small = { optimizer.lr = 0.1, published = { "1 epoch" = 5 } }
broken = { optimizer.lr = 1e300 }

[settings]
"1 epoch" = { training.epochs = 1 }
"2 epochs" = {}
"""
COMMAND = "study", "steps.study.toml", "--threads=1"
CELLS = Path("runs/steps")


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


def study(base="base.toml", *, jobs=2, out=None, **keys):
    return caps.study({"base": base, **keys}, out=out, jobs=jobs, threads=1, quiet=True)


def summary(run):
    return json.loads((CELLS / run / "summary.json").read_text())


def modified(folder):
    """Returns when each run in `folder` was last executed."""
    files = Path(folder).glob("**/summary.json")
    return {str(file.parent.relative_to(folder)): file.stat().st_mtime_ns for file in files}


def repeated_by(action, folder="runs/study"):
    before = modified(folder)
    action()
    return sorted(run for run, time in modified(folder).items() if before.get(run) != time)


def test_a_study_runs_each_method_in_each_setting(original, finished):
    assert original[1].startswith("steps: 0 of 4 runs done, 2 at a time; output in ")
    assert "] broken/1-epoch seed 3: diverged (NC), " in original[1]
    assert original[1].endswith(" runs/steps/study.html\n")
    # Two workers with 20 samples each.
    assert [summary(f"small/{name}/seed-3")["steps"] for name in ("1-epoch", "2-epochs")] == [4, 8]
    assert not list(CELLS.glob("**/seed-4"))


def test_json_and_more_seeds(finished):
    result = json.loads(finished.command(*COMMAND, "--only=small/1", "--json"))
    assert (result["seeds"], result["runs_made"], result["runs_before"]) == ([3, 4], 1, 1)
    cell = result["cells"][0]
    assert (cell["method"], cell["setting"]) == ("small", "1 epoch")
    assert cell["metrics"]["steps"] == {"runs": 2, "mean": 4, "deviation": 0}
    assert cell["published"] == {"values": [5], "diverged": 0}


@pytest.mark.long
def test_completed_runs_are_reused_unless_corrupt_or_of_another_scenario(finished):
    weights = (CELLS / "small/2-epochs/seed-3/2.safetensors").read_bytes()
    changed = summary("small/1-epoch/seed-3") | {"steps": 7}
    (CELLS / "small/1-epoch/seed-3/summary.json").write_text(json.dumps(changed))
    (CELLS / "small/2-epochs/seed-3/summary.json").write_text('{"exit_code": 0, ')
    results = caps.study("steps.study.toml", seeds=1, quiet=True)
    assert results.table.loc["small"].tolist() == [7, 8]
    assert results.runs["status"].tolist() == ["completed"] * 2 + ["diverged"] * 2
    # The first execution was one of two concurrent jobs.
    assert (results.runs["folder"][1] / "2.safetensors").read_bytes() == weights
    results = caps.study("steps.study.toml", {"training.batch_size": 5}, seeds=1, only="small/1")
    assert results.table.loc["small", "1 epoch"] == 8
    assert results.runs["status"].tolist() == ["completed"] + ["pending"] * 3


@pytest.mark.long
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
    Path("steps.study.toml").write_text(STEPS.replace("small =", '"small|" ='))
    output = finished.command(*COMMAND, "--seeds=1")
    assert "Warning in small| (1 epoch): ?]0;title?" in output
    assert "| small\\| |" in (CELLS / "table.md").read_text()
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
    assert "failed" in (CELLS / "table.md").read_text()


def test_all_scenarios_are_validated_before_the_first_run(empty):
    with pytest.raises(caps.RunError, match=r"\['b'\].*optimizer\.lr: expected a number"):
        study(methods={"a": {}, "b": {"optimizer.lr": "fast"}})
    with pytest.raises(caps.RunError, match=r"optimizer\.lr"):
        study(tune={"optimizer.lr": [0.1, "fast"]})
    assert os.listdir("runs/study") == []
    with pytest.raises(caps.RunError, match=r"study\['tuning'\]\['folds'\]: folds: expected"):
        study(tuning={"folds": 1})


@pytest.mark.parametrize(
    "line",
    [
        "tune = { optimizer.lrr = [1, 2] }",
        "methods.a = { tune.optimizer.lrr = [1, 2] }",
        "methods.a = { optimizer = { lrr = 1 } }",
        'settings.a = { "optimizer.lrr" = 1 }',
        'methods.a.base = { include = "base.toml", optimizer.lrr = 1 }',
        "methods.a.base = { nodes.count = 2, optimizer.lrr = 1 }",
        "tuning.optimizer.lrr = 1\ntune.optimizer.momentum = [0]",
    ],
)
def test_a_misspelled_scenario_key_is_reported_with_its_line(empty, line):
    Path("a.toml").write_text(f'base = "base.toml"\n{line}')
    with pytest.raises(caps.RunError, match=r"^a\.toml:2: unknown key 'optimizer\.lrr'; did you"):
        caps.study("a.toml")


def test_a_mistake_in_an_override_is_not_blamed_on_the_study(empty):
    with pytest.raises(caps.RunError, match=r"^a: --set optimizer\.lr=-1"):
        caps.study(
            {"base": "base.toml", "methods": {"a": {"optimizer.lr": 1}}}, {"optimizer.lr": -1}
        )


def test_a_warning_of_a_search_names_the_method_and_the_setting(empty, capsys):
    definition = {
        "base": "base.toml",
        "tune": {"optimizer.lr": [1e-9, 0.1]},
        "metric": "mean_train_loss",
        "methods": {"My SGD": {}},
        "settings": {"5 ms": {"link.latency": "5ms"}},
    }
    caps.study(definition, jobs=2, threads=1)
    assert "Warning in My SGD (5 ms): the best optimizer.lr" in capsys.readouterr().out


def test_all_output_fits_the_console(empty, monkeypatch, capsys):
    monkeypatch.delenv("CAPS_NO_WRAP", raising=False)
    definition = {
        "base": "base.toml",
        "target": 0.01,
        "secondary": ["consensus_distance", "messages_sent", "virtual_seconds", "mean_test_loss"],
        "tune": {"optimizer.lr": [1e-9, 0.1]},
        "metric": "mean_train_loss",
        "methods": {"a method whose name goes on for much longer than it should": {}},
    }
    caps.study(definition, jobs=2, threads=1)
    output = capsys.readouterr().out
    assert "Warning in " in output and "consensus" in output and "learning" in output
    assert [line for line in output.splitlines() if len(line) > 80] == []


@pytest.mark.parametrize(
    ("keys", "advice"),
    [
        ({"metric": "test_acc"}, "did you mean 'mean_test_acc'"),
        ({"metric": "mean_val_acc"}, "set data.validation"),
        ({"secondary": ["mean_test_los"]}, "did you mean 'mean_test_loss'"),
    ],
)
def test_an_unknown_metric_is_refused_before_training(empty, keys, advice):
    with pytest.raises(caps.RunError, match=advice):
        study(**keys)
    assert not Path("runs").exists()


def test_every_number_in_a_summary_can_be_a_metric(finished):
    fields = summary("small/1-epoch/seed-3")
    numbers = {key for key, value in fields.items() if value is None or type(value) in (int, float)}
    assert {key for key in numbers if not metric_of_field(key)} - set(RUN_FIELDS) == {"error"}


@pytest.mark.long
def test_compare_prints_the_table_of_the_equivalent_study(empty):
    Path("other.toml").write_text('include = "base.toml"\nname = "other"\noptimizer.lr = 0.1')
    Path("a.study.toml").write_text("""
        seeds = [1, 2]
        methods = {base = {base = "base.toml"}, other = {base = "other.toml"}}
        settings = {"epochs 1" = {training.epochs = 1}}
    """)
    flags = "--jobs=2", "--threads=1"
    short = empty.command(
        "compare", "base.toml", "other.toml", "--vary=training.epochs=1", "--seeds=2", *flags
    )
    full = empty.command("study", "a.study.toml", *flags)
    tables = [text.partition("\n\n")[2].splitlines()[:-1] for text in (short, full)]
    assert tables[0] == tables[1] and any(line.startswith("other") for line in tables[0])


@pytest.mark.long
def test_compare_names_the_varied_keys(empty):
    varied = "--vary=protocol.name=dsgd", "--vary=optimizer.lr=0.1"
    (cell,) = json.loads(empty.command("compare", "base.toml", *varied, "--json"))["cells"]
    assert (cell["method"], cell["setting"]) == ("base, protocol dsgd", "lr 0.1")
    assert "error: --vary lr=1: " in empty.command("compare", "base.toml", "--vary=lr=1", code=2)


@pytest.mark.long
def test_compare_tells_apart_scenarios_of_the_same_name(empty):
    cells = json.loads(empty.command("compare", "base.toml", "base.toml", "--json"))["cells"]
    assert [cell["method"] for cell in cells] == ["base", "base-2"]
    empty.command("compare", "base.toml", "--set=optimizer.lr=1e300", code=4)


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

definition = {
    "base": {"nodes.count": 2, "training.steps": 1, "optimizer.lr": 0.5},
    "metric": "mean_test_weight",
    "methods": {"built in": "dsgd", "scaled": {"protocol": Scaled, "protocol.factor": 3}},
}
print(caps.study(definition, task=make_task, threads=1).table.iloc[:, 0].tolist())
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
    assert "2 of 2 runs done" in run_script(SCRIPT.replace("    def ", "    # moved\n    def "))
    doubled = SCRIPT.replace("(self.factor", "(2 * self.factor")
    output = run_script(doubled)
    assert "1 of 2 runs done" in output and "[1.5, -1.0]" in output
    assert len(list(Path("runs/study").glob("*.pt"))) == 2
    assert "[3.5, 1.0]" in run_script(doubled, NET.replace("2", "4"))


def test_a_pickle_keeps_its_identity_until_its_code_changes(tmp_path):
    def pickled(source, file="script.py"):
        variables = {"__name__": "__main__"}
        exec(compile(source, file, "exec"), variables)
        return _pickled.settings(tmp_path, task=variables["task"])["task.python"]

    source = "def task(a=1):\n    class Net:\n        def f(self): return a in {'x', 'y'}, 2\n"
    first = pickled(source)
    for moved in pickled(f"\n{source}"), pickled(source, "another cell"):
        assert moved != first  # its tracebacks differ
        assert _pickled.without_layout(moved) == _pickled.without_layout(first)
    for edit in ("a=1", "a=2"), ("2", "2.0"), ("'y'", "'z'"), (" in ", " not in "), ("f(", "g("):
        edited = pickled(source.replace(*edit))
        assert _pickled.without_layout(edited) != _pickled.without_layout(first)


def test_a_pickled_class_keeps_its_annotations(tmp_path):
    def task():
        return Options.__annotations__

    class Options:
        width: int = 1

    loader = _pickled.settings(tmp_path, task=task)["task.python"].removesuffix(":make_task")
    code = f"import runpy; assert runpy.run_path({loader!r})['make_task']() == {{'width': int}}"
    subprocess.run([sys.executable, "-c", code], check=True)


def test_moved_classes_and_tasks_resolve_to_the_same_scenario(empty):
    source = f"""
{SCRIPT.partition("definition =")[0].replace("net, ", "").replace("net.make()", "None")}
class Identity(caps.Compressor):
    def compress(self, values): return {{"values": values}}
    def decompress(self, parts, numel): return parts["values"]
"""

    def resolved(text):
        code = {"__name__": "__main__"}
        exec(text, code)
        objects = {"task": "make_task", "protocol": "Scaled", "compressor": "Identity"}
        keys = _pickled.settings(Path(), **{kind: code[name] for kind, name in objects.items()})
        return queries.scenario(Path("one.toml"), _scenario.assignments(keys))["toml"]

    Path("one.toml").write_text("nodes.count = 2")
    with closing(Queries([])) as queries:
        first, moved = resolved(source), resolved(f"\n{source}")
    assert first != moved and _pickled.without_layout(first) == _pickled.without_layout(moved)


WEIGHT_TASK = """
import pathlib, torch, caps_runtime as caps

def make_task(train="start.txt"):
    model = torch.nn.Linear(1, 1, bias=False)
    torch.nn.init.constant_(model.weight, float(pathlib.Path(train).read_text()))

    def loss(model, batch):
        return ((model.weight.sum() - batch) ** 2).mean() / 2

    return caps.Task(model, torch.ones(20), torch.full((2,), 0.5), loss=loss)
"""
WEIGHT_BASE = {"nodes.count": 1, "training.steps": 1, "task.python": "weight.py:make_task"}


def write_weight_task():
    """One step of rate r takes the weight from 0 to r. Validation wants 1, and the test 0.5."""
    Path("weight.py").write_text(WEIGHT_TASK)
    Path("start.txt").write_text("0")


@pytest.mark.long
def test_each_cell_is_tuned_on_validation_data_and_then_runs_with_all_seeds(empty):
    write_weight_task()
    methods = {"plain": {}, "halved": {"optimizer.lr_scale": 0.5, "tune": {"optimizer.lr": [1, 2]}}}
    with pytest.warns(RuntimeWarning, match="halved: the best optimizer.lr, 2, is the largest"):
        results = study(
            WEIGHT_BASE, seeds=[5, 6], tune={"optimizer.lr": [0.5, 1, 1.25]}, methods=methods
        )
    assert [values["optimizer.lr"] for values in results.chosen.values()] == [1, 2]
    assert results.runs["seed"].tolist() == [5, 6, 5, 6]
    assert results.runs["mean_test_loss"].tolist() == pytest.approx([0.125] * 4)  # 0 at rate 0.5
    trials = pd.read_csv(results.folder / "tuning.csv")
    assert trials["validation loss"].tolist() == pytest.approx(
        [0.125, 0, 0.03125, 0.125, 0], abs=1e-6
    )
    assert trials["chosen"].tolist() == [False, True, False, False, True]
    assert (
        "validation = 2\n"
        in (results.folder / "plain/tuning/lr-1/seed-5/scenario.toml").read_text()
    )
    for scenario in results.best["halved", ""], results.runs["folder"][2] / "scenario.toml":
        assert "validation = 0\n" in scenario.read_text() and "lr = 2.0\n" in scenario.read_text()


def test_tuning_refuses_to_stop_by_the_test_set(empty):
    stopping = {"stopping": {"metric": "test_loss", "patience": 1}}
    with pytest.raises(caps.RunError, match="must not depend on the test set"):
        study(tune={"optimizer.lr": [0.1, 0.2]}, methods={"a": stopping})


def test_a_search_can_cross_validate(empty):
    results = study(tune={"optimizer.lr": [0.1]}, tuning={"folds": 2})
    fold = caps.load(results.folder / "study/tuning/lr-0.1/seed-1-fold-1")
    assert fold.summary["mean_val_acc"] is not None
    assert "folds = 2" in (fold.folder / "scenario.toml").read_text()
    assert "folds = 2" not in results.best["study", ""].read_text()


@pytest.mark.long
def test_a_file_that_a_task_reads_repeats_only_its_runs(empty):
    write_weight_task()
    Path("other.txt").write_text("0")

    def run():
        return study(WEIGHT_BASE, methods={"a": {}, "b": {"task.options.train": "other.txt"}})

    run()
    Path("start.txt").write_text("0")
    Path("other.txt").write_text("9")
    assert repeated_by(run) == ["b/seed-1"]


@pytest.mark.long
def test_a_variable_that_a_task_reads_repeats_only_its_runs(empty, monkeypatch):
    write_weight_task()
    Path("scaled.py").write_text(f"import os\nos.getenv('SCALE')\n{WEIGHT_TASK}")

    def run():
        return study(WEIGHT_BASE, methods={"a": {}, "b": {"task.python": "scaled.py:make_task"}})

    run()
    monkeypatch.setenv("UNREAD", "1")
    assert repeated_by(run) == []
    monkeypatch.setenv("SCALE", "2")
    assert repeated_by(run) == ["b/seed-1"]


def study_with_prologue(code):
    """Returns a function that runs a study, in which only method b's task starts with `code`."""
    write_weight_task()
    Path("other.py").write_text(f"{code}\n{WEIGHT_TASK}")
    methods = {"a": {}, "b": {"task.python": "other.py:make_task"}}
    return lambda: study(WEIGHT_BASE, methods=methods)


@pytest.mark.long
def test_a_new_file_repeats_the_runs_that_looked_for_it(empty):
    run = study_with_prologue("""
import contextlib, glob, importlib.metadata, os
os.listdir(), glob.glob("data/*/*.txt"), list(importlib.metadata.distributions())
with contextlib.suppress(FileNotFoundError):
    open("extra/optional.txt")
""")
    Path("data/cats").mkdir(parents=True)
    Path("extra").mkdir()
    run()
    Path("extra/unread.txt").touch()
    assert repeated_by(run) == []
    for file in "data/cats/1.txt", "extra/optional.txt", "new.txt":
        Path(file).touch()
        assert repeated_by(run) == ["b/seed-1"], file


@pytest.mark.long
def test_another_current_directory_repeats_the_runs_of_python_code(empty, monkeypatch):
    write_weight_task()
    base, out = WEIGHT_BASE | {"task.python": f"{empty.path}/weight.py:make_task"}, empty.path / "a"
    before = study(base, out=out).table
    Path("other").mkdir()
    monkeypatch.chdir("other")
    Path("start.txt").write_text("9")
    assert not study(base, out=out).table.equals(before)


@pytest.mark.long
def test_a_changed_package_repeats_the_runs_that_imported_it(empty):
    def install(name, version, code):
        site = Path("site-packages")
        for old in site.glob(f"{name}_dist-*"):
            shutil.rmtree(old)
        for folder in name, f"{name}_dist-{version}.dist-info":
            (site / folder).mkdir(parents=True, exist_ok=True)
        (site / name / "__init__.py").write_text("from . import inner")
        (site / name / "inner.py").write_text(code)
        (site / folder / "RECORD").write_text(f"{name}/inner.py,sha256={code},1\n")

    run = study_with_prologue("import sys; sys.path.append('site-packages'); import used")
    install("used", 1, "1")
    run()
    install("used", 1, "1")
    install("unused", 1, "1")
    assert repeated_by(run) == []
    install("used", 2, "1")
    assert repeated_by(run) == ["b/seed-1"]
    install("used", 2, "2")
    assert repeated_by(run) == ["b/seed-1"]


@pytest.mark.long
def test_declared_inputs_repeat_their_runs(empty):
    def run():
        study(methods={"a": {}, "b": {"inputs": ["data"]}}, out="data/out")

    with pytest.raises(caps.RunError, match=r"\['inputs'\]\[0\]: inputs: .*data does not exist"):
        run()
    for folder in "data", "elsewhere/runs":
        Path(folder).mkdir(parents=True)
    Path("data/link").symlink_to("../elsewhere")
    Path("elsewhere/loop").symlink_to("../data")
    Path("elsewhere/runs/train.h5").write_text("1")
    run()
    assert repeated_by(run, "data/out") == []
    Path("elsewhere/runs/train.h5").write_text("2")
    assert repeated_by(run, "data/out") == ["b/seed-1"]


def test_changed_data_repeats_its_runs(empty):
    data = Path("table.csv")
    data.write_text("a,label\n" + "".join(f"{row},{row % 2}\n" for row in range(50)))

    def run():
        study(methods={"a": {}, "b": {"data": {"name": "csv", "path": "table.csv"}}})

    run()
    os.utime(data, (time.time() + 60,) * 2)
    assert repeated_by(run) == []
    times = data.stat().st_atime_ns, data.stat().st_mtime_ns
    data.write_text(data.read_text().replace("49,1", "49,0"))
    os.utime(data, ns=times)
    assert repeated_by(run) == ["b/seed-1"]


@pytest.mark.long
def test_a_rebuilt_plugin_repeats_only_its_runs(empty):
    shutil.copy(os.environ["CAPS_RELAY_SGD"], "plugin.so")
    ours = {"plugins.load": ["plugin.so"], "protocol.name": "relay_sgd"}

    def run():
        study(methods={"built in": "dsgd", "ours": ours})

    run()
    assert repeated_by(run) == []
    with open("plugin.so", "ab") as plugin:
        plugin.write(b"\0")
    assert repeated_by(run) == ["ours/seed-1"]


SQUARES = {
    "nodes.count": 1,
    "data.name": "least_squares",
    "model.name": "least_squares",
    "training.epochs": 2,
}


@pytest.fixture
def kill_first_trial(monkeypatch):
    start = execution.TrialPool._start

    def start_and_kill(pool, trial, job):
        monkeypatch.setattr(execution.TrialPool, "_start", start)
        child = start(pool, trial, job)
        child.send_signal(signal.SIGKILL)
        return child

    monkeypatch.setattr(execution.TrialPool, "_start", start_and_kill)
    monkeypatch.setenv("CAPS_TEST_NO_FORK", "1")  # so that the signal reaches the trial itself


@pytest.mark.filterwarnings("ignore:.*value tried")
def test_a_killed_trial_is_repeated(empty, kill_first_trial):
    assert study(SQUARES, tune={"optimizer.lr": [1e-4, 1e-9]}).chosen == {
        ("study", ""): {"optimizer.lr": 1e-4}
    }


@pytest.mark.filterwarnings("ignore:.*(value tried|not tuned)")
@pytest.mark.long
def test_a_trial_that_stays_killed_decides_no_search(empty, kill_first_trial, monkeypatch):
    monkeypatch.setattr(execution, "_LOSSES_MAX", 1)
    tune = {"optimizer.lr": [1e-4, 1e-9]}
    with pytest.raises(caps.RunError, match="lack of memory"):
        study(SQUARES, tune=tune)
    assert os.listdir("runs/study/study") == ["tuning"]
    assert repeated_by(lambda: study(SQUARES, tune=tune)) == [
        "study/seed-1",
        "study/tuning/lr-0.0001/seed-1",
    ]


@pytest.mark.parametrize("stopping", ["median", "halving"])
@pytest.mark.parametrize("sequential", [False, pytest.param(True, marks=pytest.mark.long)])
def test_a_search_stops_bad_trials_reproducibly(empty, stopping, sequential):
    keys = {"tune": {"optimizer.lr": [1e-5, 1e-4, 2e-5, 1e-9, 1e300]}}
    keys["tuning"] = {"early_stopping": stopping}
    results = study(SQUARES, jobs=4, **keys)
    assert results.chosen["study", ""] == {"optimizer.lr": 1e-4}  # the loss is minimized
    trials = pd.read_csv(results.folder / "tuning.csv")
    assert trials["status"].tolist()[3:] == ["stopped", "diverged"]
    before = modified(results.folder)
    again = study(SQUARES, jobs=1, out="other" if sequential else None, **keys)
    assert pd.read_csv(again.folder / "tuning.csv").equals(trials)
    assert modified(results.folder) == before


def test_an_interrupted_study_resumes_its_runs(empty):
    Path("a.study.toml").write_text("""
        base = "base.toml"
        seeds = [1]
        tune = {"training.epochs" = [100000]}
        tuning = {early_stopping = "median"}
    """)
    run = Path("runs/a/a/tuning/epochs-100000/seed-1")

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
        assert "study.html" in output
        assert caps.load(run).summary["exit_code"] == 130

    def values():
        return (run / "values.csv").read_text().split() if (run / "values.csv").exists() else []

    interrupt_after(2, signal.SIGINT)
    first = values()
    interrupt_after(caps.load(run).metrics["epoch"].max() + 2, signal.SIGTERM)
    assert values()[: len(first)] == first
    assert "scenario from the recording" in (run / "log.txt").read_text()
