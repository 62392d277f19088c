"""Which GPU each executor, node process, trial, host and launched rank takes.

Python tasks use the two devices of emulated_accelerator.py, and built-in models four of
tests/support/emulated_device.hpp. test_launch_flower.py covers Flower's clients.
"""

import collections
import os
import re
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from emulated_runs import PLUGIN, command, finish, read_actions, start

HERE = Path(__file__).resolve().parent
#: For cases that import PyTorch several times.
long = pytest.mark.skipif(not os.environ.get("CAPS_LONG_TESTS"), reason="a long test")
TRAINING = "nodes.count = 4\ntraining = { steps = 2, batch_size = 4 }\n"
BUILT_IN = """
data = { name = "synthetic", train = 64, test = 8, height = 4, width = 4 }
model = { name = "mlp", hidden = [6], device = "privateuseone" }
"""
#: Logs its device. In a study, the first trial lasts until the third one has begun.
TASK = """
import os, time
from pathlib import Path
import emulated_accelerator, torch
import caps_runtime as caps

def make(device="emulated"):
    seed = torch.initial_seed() if "CAPS_STUDY_READS" in os.environ else 0

    def loss(model, batch):
        with open("devices.txt", "a") as file:
            print(seed, os.getpid(), batch[0].device, file=file)
        while seed == 1 and "\\n3 " not in Path("devices.txt").read_text():
            time.sleep(0.05)
        return torch.nn.functional.cross_entropy(model(batch[0]), batch[1])

    data = torch.utils.data.TensorDataset(torch.randn(32, 4), torch.arange(32) % 2)
    return caps.Task(torch.nn.Linear(4, 2), data, data, loss=loss, device=device)
"""
RANK = """
import os, torch
visible = os.environ["CUDA_VISIBLE_DEVICES"].split(",")
assert torch.cuda.device_count() == len(visible)
print("rank", os.environ["RANK"], "takes", visible[int(os.environ["LOCAL_RANK"]) % len(visible)])
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(HERE), prepend=":")
    monkeypatch.setenv("CAPS_PYTHON", sys.executable)
    monkeypatch.setenv("CAPS_EMULATED_DEVICES", "4")
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)
    Path("task.py").write_text(TASK)
    Path("task.toml").write_text(f'{TRAINING}task.python = "task.py:make"')
    Path("built_in.toml").write_text(TRAINING + BUILT_IN)


def train(scenario, *flags, **variables):
    return command(f"--scenario={scenario}.toml", "--out=out", *flags, **variables)


def study(scenario, variables, **options):
    """Runs three seeds, with further environment variables."""
    text = (
        f'base = "{scenario}.toml"\nseeds = [1, 2, 3]\nmetric = "mean_test_loss"\nmethods.a = {{}}'
    )
    Path("seeds.study.toml").write_text(text)
    code = f"import caps_runtime as caps; caps.study('seeds.study.toml', out='study', **{options})"
    subprocess.run(
        [sys.executable, "-c", code], env=os.environ | variables, check=True, timeout=600
    )


def task_devices():
    """Returns the seed and device of each executor, with the seed 0 outside of a trial."""
    rows = map(str.split, set(Path("devices.txt").read_text().splitlines()))
    return sorted((int(seed), device) for seed, _, device in rows)


def built_in_devices(log):
    """Returns the device of each process, which must have touched only one."""
    devices = collections.defaultdict(set)
    for action in read_actions(log):
        devices[action.process].add(action.device)
    return sorted(device for (device,) in devices.values())


@pytest.mark.parametrize(
    ("device", "used", "line"),
    [
        ("emulated", [0, 0, 1], "emulated:0 (2 executors), emulated:1 (1 executor)"),
        ("emulated:1", [1, 1, 1], "emulated:1 (3 executors)"),
    ],
)
def test_executors_take_turns_unless_the_task_names_a_device(device, used, line):
    output = train("task", "--threads=3", f"--set=task.options.device={device}")
    assert task_devices() == [(0, f"emulated:{index}") for index in used]
    assert f"computing on {line}\n" in output
    assert line in Path("out/log.txt").read_text()


@long
def test_a_run_on_the_cpu_names_no_device():
    output = train("task", "--threads=2", "--processes=2", "--set=task.options.device=cpu")
    assert not re.search("(computing|computes|evaluates) on", output)


def test_the_executors_of_local_processes_take_different_devices():
    output = train("task", "--threads=4", "--processes=2")
    for process in range(2):
        assert f"process {process} computes on emulated:{process} (2 executors)\n" in output


@long
def test_a_trial_takes_the_device_that_has_become_free():
    study("task", {}, jobs=2, threads=2)
    trials = {(seed, device) for seed, device in task_devices() if seed}
    assert trials == {(1, "emulated:0"), (2, "emulated:1"), (3, "emulated:1")}


def test_local_processes_divide_the_devices_for_a_built_in_model():
    output = train("built_in", PLUGIN, "--processes=3", CAPS_EMULATED_LOG="log")
    assert built_in_devices("log") == [0, 0, 1, 2]  # the head evaluates on device 0
    assert "process 2 computes on privateuseone:2\n" in output
    weights = Path("out/3.safetensors").read_bytes()
    assert train("built_in", PLUGIN, "--processes=2", "--force", "--quiet") == ""
    assert Path("out/3.safetensors").read_bytes() == weights
    command("replay", "out", "--verify", PLUGIN)


def test_an_index_overrides_the_assignment_of_a_built_in_model():
    setting = "--set=model.device=privateuseone:3"
    train("built_in", PLUGIN, "--processes=2", setting, CAPS_EMULATED_LOG="log")
    assert built_in_devices("log") == [3, 3, 3]


def test_trials_divide_the_devices_for_a_built_in_model():
    study(
        "built_in", {"CAPS_EMULATED_LOG": "log"}, jobs=3, plugins=[os.environ["CAPS_TEST_PLUGIN"]]
    )
    assert set(built_in_devices("log")) == {0, 1, 2}
    logs = "".join(path.read_text() for path in Path("study").rglob("log.txt"))
    assert sorted(re.findall(r"computes on privateuseone:(\d)", logs)) == ["0", "1", "2"]


def test_agents_divide_only_the_devices_that_they_share():
    command("cluster", "init", "cluster", "--name=head")
    agents = {}
    # The port stays bound, so that no other test takes it. SO_REUSEADDR lets the head bind it too.
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{holder.getsockname()[1]}"
        hosts = "".join(f'[[host]]\nname = "{name}"\n' for name in "bcd")
        Path("hosts.toml").write_text(f'listen = "{address}"\n{hosts}')
        try:
            for name, own_gpus in {"b": {}, "c": {"CUDA_VISIBLE_DEVICES": "7"}, "d": {}}.items():
                token = Path(f"{name}.token")
                token.touch(0o600)
                added = command("cluster", "add", name, "--identity=cluster")
                token.write_text(re.search(r"^[0-9a-f]{30}\S*$", added, re.MULTILINE)[0])
                flags = f"--token-file={token}", f"--identity={name}", "--once", "--trust"
                agents[name] = start(
                    "join", address, *flags, CAPS_EMULATED_LOG=f"{name}.log", **own_gpus
                )
            train("built_in", PLUGIN, "--hosts=hosts.toml", "--clock=real")
            outputs = {name: finish(agent) for name, agent in agents.items()}
        finally:
            for agent in agents.values():
                agent.kill()
    # The head's own node process has device 0.
    assert [built_in_devices(f"{name}.log") for name in "bcd"] == [[1], [0], [2]]
    assert "process 3 computes on privateuseone:2\n" in outputs["d"]


@long
@pytest.mark.parametrize(
    ("variables", "hosts", "shown", "taken"),
    [
        ({}, [], "0 1 2 0", "0 1 2 0"),
        ({}, [[0, 1], [2, 3]], "0,1 0,1 2,0 2,0", "0 1 2 0"),
        (
            {"CUDA_VISIBLE_DEVICES": "5,GPU-a"},
            [[0, 1, 2]],
            "5,GPU-a " * 3 + "GPU-a",
            "5 GPU-a " * 2,
        ),
    ],
)
def test_launched_ranks_see_the_gpus_of_their_host(variables, hosts, shown, taken):
    Path("rank.py").write_text(RANK)
    tables = "".join(f"[[host]]\nnodes = {nodes}\n" for nodes in hosts)
    Path("ranks.toml").write_text(f"nodes.count = 4\n{tables}")
    path = f"{HERE / 'pretend_cuda'}:{os.environ['PYTHONPATH']}"
    arguments = "launch", "--scenario=ranks.toml", "--out=out", "rank.py"
    output = command(*arguments, PYTHONPATH=path, **variables)
    for rank in range(4):
        assert f"rank {rank} has CUDA_VISIBLE_DEVICES={shown.split()[rank]}\n" in output
        assert f"rank {rank} takes {taken.split()[rank]}\n" in output
