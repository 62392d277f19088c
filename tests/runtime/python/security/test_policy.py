"""The policy of `join`, and the consent to run a scenario's code."""

import contextlib
import json
import os
import sqlite3
import subprocess

import pytest

from conftest import Sandbox, reserved_address

SECRET = "patient-4711"
# /proc/self/cwd is each process's own working directory. The head and the host can therefore have
# different files at the same absolute path, as on two machines.
HERE = "/proc/self/cwd"
TABLE = "a,b,y\n" + "0.5,1,0\n1.5,2,1\n" * 4
SCENARIO = f"""
nodes.count = 2
model.name = "logistic"
training = {{ steps = 4, batch_size = 4 }}
[data]
name = "csv"
path = "{HERE}/test.csv"
node_path = "{HERE}/train-{{node}}.csv"
node_sizes = [8, 8]
"""
PLUGIN = os.path.realpath(os.environ["CAPS_TEST_ALGORITHMS"])
# Importing this module creates the file `executed`, which shows whether untrusted code has run.
PROTOCOL = """
import pathlib
import caps_runtime as caps

pathlib.Path("executed").touch()

class Reader(caps.PeerProtocol):
    file = caps.option("", "its content becomes an error", path=True)

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        if self.file and (text := pathlib.Path(self.file).read_text()):
            raise ValueError(text)

class Other(Reader):
    pass
"""


class Pair:
    """A head with node 0 and a host with node 1, each in its own directory."""

    def __init__(self, path, address):
        self.path, self.address = path, address
        self.head, self.host = Sandbox(path / "head"), Sandbox(path / "host")
        for sandbox in self.head, self.host:
            sandbox.environment["XDG_STATE_HOME"] = str(sandbox.path / "state")
        self.write("s.toml", SCENARIO)
        for name in "head/test.csv", "head/train-0.csv", "host/train-1.csv":
            self.write(name, TABLE)
        self.write(
            "head/hosts.toml", f'listen = "{address}"\nhost = [{{name = "b", nodes = [1]}}]\n'
        )
        self.create_cluster()
        self.log, self.exit_code = "", None
        self.own_files = ["--allow-read=."]

    def create_cluster(self):
        self.head.command("cluster", "init", "cluster", "--name=head")
        with self.head.start("cluster", "add", "b", "--identity=cluster") as add:
            self.write("host/token", add.communicate()[0]).chmod(0o600)

    def write(self, name, text):
        file = self.path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    @contextlib.contextmanager
    def serve(self, *flags):
        """Runs `join`, and keeps its output in `log`."""
        join = ["join", self.address, "--identity=identity", "--threads=1"]
        join += [] if "--trust" in flags else self.own_files
        with self.host.start(*join, "--token-file=token", "--keep-identity", *flags) as agent:
            try:
                yield
                if "--once" not in flags:
                    agent.terminate()
                self.log = agent.communicate(timeout=60)[0]
                self.exit_code = agent.returncode
            finally:
                agent.kill()

    def request(self, *settings, code=5):
        """Starts a run on the head, and returns its output."""
        flags = ["--hosts=hosts.toml", "--force"]
        return self.head.train("../s", *settings, flags=flags, code=code)

    def train(self, *settings, allow=(), code=5):
        """Serves one run, and returns the head's output."""
        with self.serve("--once", *allow):
            output = self.request(*settings, code=code)
        assert self.exit_code == code, self.log
        return output

    def assert_secret_stays_on_host(self, output):
        assert SECRET not in output
        for file in self.head.path.rglob("*"):
            assert not file.is_file() or SECRET.encode() not in file.read_bytes(), file


@pytest.fixture
def pair(tmp_path):
    with reserved_address() as address:
        yield Pair(tmp_path, address)


def test_a_file_in_the_working_directory_needs_permission(pair):
    pair.own_files = []
    output = pair.train()
    assert "leads outside" in output
    assert "--allow-read" in output


def test_a_file_outside_the_working_directory_needs_permission(pair):
    times = pair.write("elsewhere/times", "0.01\n")
    output = pair.train(f"compute.trace={times}")
    assert f"compute.trace: {times} leads outside" in output
    assert "--allow-read" in output
    pair.train(f"compute.trace={times}", allow=["--allow-read=../elsewhere"], code=0)


def test_an_error_that_quotes_a_file_stays_on_the_host(pair):
    pair.write("head/times", "0.01\n")
    pair.write("host/times", SECRET)
    output = pair.train(f"compute.trace={HERE}/times")
    assert "host b exited with code 2: the details are in the host's own log" in output
    assert SECRET in pair.log
    pair.assert_secret_stays_on_host(output)


def test_a_plugin_needs_permission(pair):
    settings = [f"plugins.load=['{PLUGIN}']", "protocol.name=typed_dsgd"]
    output = pair.train(*settings, allow=["--allow-read=/"])
    assert f"plugins.load: {PLUGIN} is code" in output
    assert f"--allow-code {PLUGIN}" in output
    pair.train(*settings, allow=[f"--allow-code={PLUGIN}"], code=0)


def test_only_the_approved_scenario_runs(pair):
    pair.write("s.toml", SCENARIO.replace("steps", "rounds") + "[protocol]\nname = 'fedavg'\n")
    allow = ["--scenario=../s.toml"]
    # The upload of one step on one sample reveals that sample.
    output = pair.train("training.batch_size=1", allow=allow)
    assert "training.batch_size: differs from the scenario that this host has approved" in output
    pair.train(allow=allow, code=0)


@pytest.mark.long
def test_a_traceback_during_training_stays_on_the_host(pair):
    code = pair.write("reader.py", PROTOCOL)
    pair.write("head/note", "")
    pair.write("host/note", SECRET)
    settings = [f"protocol.python={code}:Reader", f"protocol.file={HERE}/note"]
    output = pair.train(*settings, allow=["--allow-code=../reader.py:Reader"], code=1)
    assert "node 1: fault; the details are in the host's own log" in output
    assert SECRET in pair.log
    pair.assert_secret_stays_on_host(output)
    with contextlib.closing(sqlite3.connect(pair.head.path / "out/run.caps")) as recording:
        notes = recording.execute("SELECT text FROM note WHERE node = 1").fetchall()
    assert ("node 1: fault; the details are in the host's own log",) in notes


# -- check, and the commands that open a run --------------------------------------------------


@pytest.fixture
def stranger(sandbox):
    (sandbox.path / "reader.py").write_text(PROTOCOL)
    return sandbox


@pytest.mark.parametrize(
    ("settings", "skipped"),
    [
        (["task.python=reader.py:task"], ["task.python", "the data and the model"]),
        (["task.python=reader:task"], ["task.python", "the data and the model"]),
        (["protocol={python='reader.py:Reader', x=1}"], ["protocol.python", "keys of [protocol]"]),
        (
            [f"plugins.load=['{PLUGIN}']", "protocol.name=typed_dsgd"],
            ["plugins.load", "keys of [protocol]"],
        ),
    ],
)
def test_check_skips_code_and_validates_the_rest(stranger, settings, skipped):
    check = ["check", "protocols.toml", *(f"--set={setting}" for setting in settings)]
    found = json.loads(stranger.command(*check, "--json"))["skipped"]
    assert all(text in line for text, line in zip(skipped, found[:2], strict=True))
    assert "optimizer.rl" in stranger.command(*check, "--set=optimizer.rl=1", code=2)
    assert not (stranger.path / "executed").exists()


@pytest.mark.parametrize(("answer", "result"), [("n", "pass --trust"), ("y", "valid scenario")])
def test_check_asks_on_a_terminal(sandbox, answer, result):
    terminal, device = os.openpty()
    try:
        os.write(terminal, f"{answer}\n".encode())
        command = ["check", "protocols.toml", f"--set=plugins.load=['{PLUGIN}']"]
        output = subprocess.check_output(
            ["setsid", "--ctty", "--wait", os.environ["CAPS_RUNTIME"], *command],
            cwd=sandbox.path,
            stdin=device,
            text=True,
            timeout=60,
        )
    finally:
        os.close(device)
        os.close(terminal)
    assert result in output


def test_evaluate_asks_for_a_scenario_that_it_is_given(stranger):
    stranger.train("protocols")
    (stranger.path / "other.toml").write_text("protocol.python = 'reader.py:Reader'")
    output = stranger.command("evaluate", "out/0.safetensors", "--scenario=other.toml", code=2)
    assert "protocol.python: loading" in output
    assert not (stranger.path / "executed").exists()


@pytest.mark.long
def test_another_version_of_pytorch_gets_a_warning(pair):
    protocol = pair.write("reader.py", PROTOCOL)
    patch = pair.write("patch/sitecustomize.py", "import torch\ntorch.__version__ += '.other'")
    pair.host.environment["PYTHONPATH"] = f"{patch.parent}:{os.environ.get('PYTHONPATH', '')}"
    output = pair.train(f"protocol.python={protocol}:Reader", allow=["--trust"], code=0)
    assert "warning: host b has PyTorch" in output
    assert ".other, but the head has" in (pair.head.path / "out/summary.json").read_text()
