"""The Python API that starts runs and opens their results: `run`, `load` and `Run`."""

import collections
import functools
import os
import re
import signal
import sqlite3
import subprocess
import sys
import threading
import time
import tomllib
import urllib.request
from pathlib import Path

import numpy as np
import pytest
import torch

import caps_runtime as caps
from caps_runtime import _scenario

SCENARIO = {
    "nodes": {"count": 2},
    "data": {"name": "synthetic", "samples_per_node": 64},
    "model": {"name": "logistic"},
    "training": {"epochs": 2},
}


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    # The name has characters that must be escaped in a URL or in SQLite's URI of the recording.
    return caps.run(SCENARIO, out=tmp_path_factory.mktemp("runs") / "odd name?#%")


def same_weights(first, second):
    return first.keys() == second.keys() and all(
        torch.equal(first[name], second[name]) for name in first
    )


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def local_task(width=4, on_backward=lambda: None):
    """Return a task whose class cannot be imported, like one from a notebook."""

    class Model(torch.nn.Linear):
        def forward(self, x):
            Path("executed").touch()
            logits = super().forward(x)
            if logits.requires_grad:
                logits.register_hook(lambda _: on_backward())
            return logits

    samples = list(zip(torch.randn(128, width), torch.arange(128) % 2))
    return caps.Task(Model(width, 2), samples, samples[:8])


def test_values_survive_the_conversion_to_toml():
    table = {
        "text": 'a "b" \\ \n\t é 😀',
        "a.b": [1, 1.0, 1e-20, float("inf"), True, "1", [], {"x y": {"z": -1}}],
        "empty": {},
    }
    settings = {"t": table, "u.v": (np.float64(0.1), np.int64(2), torch.ones(1), Path("file"))}
    parsed = tomllib.loads("\n".join(_scenario.assignments(settings)))
    assert repr(parsed) == repr({"t": table, "u": {"v": [0.1, 2, [1.0], os.path.abspath("file")]}})
    assert _scenario.toml_value(collections.UserList([{"id": 0}]), "node") == "[{id=0}]"
    with pytest.raises(TypeError, match=r"optimizer\.lr: expected .* found None"):
        caps.run({"optimizer": {"lr": None}})


def test_results(finished):
    run = caps.load(finished.folder)
    assert run.summary["status"] == "ok"
    last = run.metrics[run.metrics.epoch == 2]
    assert list(last.test_loss) == [node["test_loss"] for node in run.summary["nodes"]]
    assert list(run.events.index) == list(range(1, run.summary["recording"]["events"] + 1))
    assert (run.events.kind == "gradient_ready").sum() == run.summary["steps"]
    assert sum(tensor.numel() for tensor in run.state_dict(1).values()) == run.summary["parameters"]
    with pytest.raises(FileNotFoundError, match="node 2 does not exist"):
        run.state_dict(2)
    with pytest.raises(FileNotFoundError, match="not a run directory"):
        caps.load(".")


def test_events_keep_all_bits_of_hashes(finished):
    database = sqlite3.connect(finished.folder / "run.caps")
    states = dict(database.execute("SELECT sequence, state FROM event WHERE state NOT NULL"))
    assert states
    assert finished.events.state.dropna().to_dict() == states


def test_a_dict_behaves_like_a_file_in_the_working_directory(capsys):
    Path("base.toml").write_text("seed = 7")
    scenario = {**SCENARIO, "include": "base.toml", "optimizer": {"name": "sgd", "momentum": 0.9}}
    run = caps.run(scenario, overrides={"optimizer.name": "adam", "optimizer": {"lr": 0.25}})
    assert run.summary["seed"] == 7
    assert set(run.metrics.lr) == {0.25}
    assert "epoch 2/2" in capsys.readouterr().out
    assert sorted(os.listdir()) == ["base.toml", "runs"]


def test_a_notebook_shows_the_progress_bar(finished, monkeypatch, capsys):
    monkeypatch.setitem(sys.modules, "ipykernel", None)
    caps.run(finished.folder / "scenario.toml")
    output = capsys.readouterr().out
    assert f"[{'.' * 30}]   0 %" in output
    assert "\x1b" not in output


def test_fork(finished):
    at = finished.events.index[5]
    fork = finished.fork(at, {"optimizer.lr": 0.5})
    assert fork.events.chain[at] == finished.events.chain[at]
    assert fork.metrics.lr.iloc[-1] == 0.5


def test_view(finished):
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor()
    )
    with finished.viewer(open_browser=False) as viewer:
        assert b"<html" in browser.open(viewer.url).read()
    with pytest.raises(OSError, match="refused"):
        browser.open(viewer.url)
    with pytest.raises(RuntimeError, match="--port"):
        finished.viewer(port=-1)


def test_a_rejected_run_keeps_earlier_results(finished):
    files = set(finished.folder.iterdir())
    with pytest.raises(FileExistsError, match="force=True"):
        caps.run(SCENARIO, out=finished.folder)
    with pytest.raises(caps.RunError, match=r"nodes\.count") as caught:
        caps.run({"nodes.count": 0}, local_task(), out=finished.folder, force=True)
    assert (caught.value.exit_code, caught.value.run) == (2, None)
    assert set(finished.folder.iterdir()) == files


@pytest.mark.parametrize("sent", [signal.SIGINT, signal.SIGKILL])
def test_a_signal_to_the_caller_stops_the_run_and_keeps_its_results(sent, monkeypatch):
    monkeypatch.setenv("CAPS_TEST_NO_FORK", "1")  # a fork is in another process group
    scenario = {**SCENARIO, "training": {"epochs": 100000}}
    script = f"""
import signal, caps_runtime
signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore it
caps_runtime.run({scenario}, out="out")
"""
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen(
        [sys.executable, "-c", script], start_new_session=True, **pipes
    ) as caller:
        assert any(line.startswith("epoch") for line in caller.stdout)
        os.killpg(caller.pid, sent)  # to the whole group, as a terminal does
        errors = caller.communicate(timeout=120)[1]
    assert caller.returncode == -sent
    if sent == signal.SIGINT:
        assert "interrupt again" in errors
        assert "opens the partial results" in errors
    else:
        wait_until(Path("out/summary.json").exists)
    assert caps.load("out").summary["status"] == "interrupted"


def test_a_pickled_task_runs_again_only_if_trusted_and_unchanged():
    task = local_task()
    run = caps.run(SCENARIO, task, threads=1)
    assert not same_weights(run.state_dict(), task.model.state_dict())
    task.model.load_state_dict(run.state_dict(), strict=True)
    os.remove("executed")
    with pytest.raises(caps.RunError, match="trust=True"):
        caps.load(run.folder).fork(3)
    assert not Path("executed").exists()
    fork = caps.load(run.folder, trust=True).fork(3, threads=1)
    assert same_weights(fork.state_dict(), run.state_dict())
    next(run.folder.glob("*.pt")).write_bytes(b"other")
    with pytest.raises(caps.RunError, match="has changed"):
        run.fork(3, threads=1)


def test_a_pickled_task_keeps_hooks_parametrizations_and_the_default_dtype(request):
    request.addfinalizer(lambda: torch.set_default_dtype(torch.float32))
    torch.set_default_dtype(torch.float64)
    model = torch.nn.Sequential(torch.nn.Linear(2, 2), torch.nn.Linear(2, 2))
    model[0].weight.register_hook(lambda gradient: gradient * torch.eye(2))
    model[0].bias.penalty = 3
    model[1].bias = model[0].bias
    torch.nn.utils.parametrizations.orthogonal(model[1])

    def loss(model, _):
        return model(torch.ones(2)).sum() + model[0].bias.penalty * model[0].bias.sum()

    scenario = {"nodes.count": 1, "training.steps": 1, "optimizer.lr": 0.1}
    run = caps.run(scenario, caps.Task(model, [0], loss=loss), threads=1)
    loss(model, None).backward()
    torch.optim.SGD(model.parameters(), lr=0.1).step()
    torch.testing.assert_close(run.state_dict(), model.state_dict())


def run_script(source):
    """Returns the standard error, without the progress lines of a slow machine."""
    Path("script.py").write_text(f"import caps_runtime as caps\n{source}")
    result = subprocess.run([sys.executable, "script.py"], capture_output=True, text=True)
    return re.sub(r"(?m)^[a-z]+ing [a-z ]+: \d+ s\n", "", result.stderr)


def test_a_pickled_task_needs_the_copies_of_changed_imports():
    Path("net.py").write_text("import torch\nclass Net(torch.nn.Linear): pass\n")
    assert not run_script("""
import net, torch
task = caps.Task(net.Net(2, 2), [(torch.ones(2), 0)] * 3)
caps.run({}, task, out="out", threads=1)
""")
    with open("net.py", "a") as file:
        file.write("edited = True\n")
    caps.load("out", trust=True).fork(3, threads=1)
    os.remove("out/sources/sha256sums.txt")
    with pytest.raises(caps.RunError, match="has changed"):
        caps.load("out", trust=True).fork(3, threads=1)


def test_a_script_that_is_its_own_task_does_not_start_runs_recursively():
    errors = run_script("""
import os
os.environ["DEPTH"] = os.environ.get("DEPTH", "") + "x"
assert len(os.environ["DEPTH"]) < 3
caps.run({}, "script.py:make_task", threads=1)
""")
    assert 'under `if __name__ == "__main__":`' in errors


def test_a_task_function_gets_its_options_and_can_be_resumed():
    caller = os.getpid()

    def interrupt_once():
        if not Path("interrupted").exists():
            Path("interrupted").touch()
            os.kill(caller, signal.SIGUSR1)
            time.sleep(1)

    make_task = functools.partial(local_task, on_backward=interrupt_once)
    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        caps.run({"training.steps": 50}, make_task, {"task.options.width": 7}, out="out", threads=1)
    run = caps.load("out", trust=True)
    assert run.summary["status"] == "interrupted"
    assert run.resume({"training.steps": 60}, threads=1).summary["status"] == "ok"
    assert run.metrics.step.max() == 60
    assert run.state_dict()["weight"].shape == (2, 7)


def test_an_exception_in_a_task_has_its_traceback_and_the_partial_results():
    def fail():
        raise ValueError("broken on purpose")

    with pytest.raises(caps.RunError, match=r"(?s)in fail.*broken on purpose") as caught:
        caps.run({}, local_task(on_backward=fail), threads=1)
    assert caught.value.run.summary["status"] == "failed"


def test_an_invalid_task_leaves_nothing_behind():
    task = local_task()
    with pytest.raises(TypeError, match="expected a Task"):
        caps.run({}, task.model, out="out")
    with pytest.raises(TypeError, match="scenario: expected a TOML file or a dict, found Task"):
        caps.run(task, out="out")
    task.model.lock = threading.Lock()
    with pytest.raises(TypeError, match=r"lock.*pass a function"):
        caps.run({}, task, out="out")
    assert not os.listdir()
