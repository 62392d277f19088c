"""Training data that exists only on each node's host."""

import contextlib
import json
import os
import shutil
import signal

import numpy as np
import pytest
import torch
from safetensors.numpy import save_file

from conftest import Sandbox, reserved_address
from faults.test_recovery import node_processes_of, running, wait_for, wait_for_snapshots

SIZES = [40, 12, 25]
CLASSES = [[0, 1, 2], [2], [1, 2]]
SERVER = len(SIZES)
# /proc/self/cwd is each process's own working directory. The head and the hosts can therefore have
# different files at the same absolute path, as on separate machines.
DATA = """
[data]
name = "csv"
path = "/proc/self/cwd/test.csv"
node_path = "/proc/self/cwd/train-{node}.csv"
node_sizes = [40, 12, 25]
[model]
name = "logistic"
"""
TASK = """
[task]
python = "silo.py:task"
[data]
node_sizes = [40, 12, 25]
"""
FEDAVG = """
nodes.count = 3
protocol = { name = "local_sgd", servers = 1, local_steps = 2 }
optimizer = { name = "sgd", lr = 0.1 }
training = { steps = 8, batch_size = 8 }
"""
SLOW = ["training.steps=200", "compute.delay=20ms", "checkpoint.every=10steps"]


def samples(seed, size, classes):
    random = np.random.default_rng(seed)
    labels = random.permutation(np.resize(classes, size))
    return (random.normal(size=(size, 3)) + np.eye(3)[labels]) * [1, 2, 0.5] + [0, 1, -1], labels


def node_samples(node):
    return samples(node, SIZES[node], CLASSES[node])


def write_table(file, features, labels, header="a,b,c,y"):
    np.savetxt(file, np.column_stack([features, labels]), "%.17g", ",", header=header, comments="")


@pytest.fixture
def everything(sandbox):
    """A directory with the files of all hosts."""
    write_table(sandbox.path / "test.csv", *samples(9, 30, [0, 1, 2]))
    for node in range(len(SIZES)):
        write_table(sandbox.path / f"train-{node}.csv", *node_samples(node))
    (sandbox.path / "files.toml").write_text(FEDAVG + DATA)
    (sandbox.path / "task.toml").write_text(FEDAVG + TASK)
    return sandbox


class Silos:
    """A head with the test set and the server, and two hosts with their nodes' files."""

    def __init__(self, everything, address):
        def site(name, *files):
            result = Sandbox(everything.path / name)
            for file in files:
                shutil.copy(everything.path / file, result.path)
            return result

        self.head = site("head", "test.csv", "files.toml", "task.toml")
        self.hosts = {"b": site("b", "train-0.csv", "train-2.csv"), "c": site("c", "train-1.csv")}
        self.address = address
        (self.head.path / "hosts.toml").write_text(
            f'listen = "{self.address}"\nnodes = [{SERVER}]\n'
            'host = [{ name = "b", nodes = [0, 2] }, { name = "c", nodes = [1] }]\n'
        )
        self.head.command("cluster", "init", "cluster", "--name=head")
        for name, host in self.hosts.items():
            with self.head.start("cluster", "add", name, "--identity=cluster") as add:
                (host.path / "token").write_text(add.communicate()[0])
            (host.path / "token").chmod(0o600)

    @contextlib.contextmanager
    def joined(self, *policy, closed=()):
        """The hosts that are not `closed` let a run read their own files."""
        with contextlib.ExitStack() as stack:
            agents = {}
            for name, host in self.hosts.items():
                token = [] if (host.path / "identity").exists() else ["--token-file=token"]
                join = ["join", self.address, "--identity=identity", "--threads=1", *token]
                join += [] if "--trust" in policy or name in closed else ["--allow-read=."]
                host.environment["HOME"] = str(host.path)
                agents[name] = stack.enter_context(host.start(*join, *policy))
                stack.callback(agents[name].terminate)
            yield agents

    def train(self, scenario, *settings, code=0, policy=()):
        with self.joined(*policy):
            flags = ["--hosts=hosts.toml", "--clock=real"]
            return self.head.train(scenario, *settings, flags=flags, code=code)

    def running(self, *settings):
        flags = ["--scenario=files.toml", "--hosts=hosts.toml", "--clock=real", "--out=out"]
        return running(self.head, *flags, *(f"--set={setting}" for setting in settings))


@pytest.fixture
def silos(everything):
    with reserved_address() as address:
        yield Silos(everything, address)


def assert_same_bits(actual, expected):
    torch.testing.assert_close(actual, expected, rtol=0, atol=0)


def losses_of(sandbox, out="out"):
    result = [row["test_loss"] for row in sandbox.metrics(out) if row["test_loss"]]
    assert result
    return result


def test_hosts_match_the_simulation_and_fedavg_in_pytorch(everything, silos):
    torch.manual_seed(0)
    model = torch.nn.Linear(3, 3).double()
    everything.train("files", out="names")
    names = sorted(everything.weights("names", SERVER), key=lambda name: "bias" in name)
    start = everything.path / "start.safetensors"
    save_file(
        {name: parameter.detach().numpy() for name, parameter in zip(names, model.parameters())},
        start,
    )
    settings = ["training.batch_size=0", "model.dtype=float64", f"model.init_from={start}"]
    everything.train("files", *settings)
    silos.train("files", *settings, policy=["--allow-read=../start.safetensors"])
    weights = silos.head.weights(node=SERVER)
    assert_same_bits(weights, everything.weights(node=SERVER))
    assert losses_of(silos.head) == losses_of(everything)

    test = samples(9, 30, [0, 1, 2])[0]
    # The same four rounds in plain PyTorch. The features are standardized with the statistics of
    # the test set, as in the runtime.
    average = torch.nn.utils.parameters_to_vector(model.parameters()).detach()
    for _ in range(4):
        total = 0
        for node, size in enumerate(SIZES):
            features, labels = node_samples(node)
            features, labels = (
                torch.from_numpy((features - test.mean(0)) / test.std(0)),
                torch.from_numpy(labels),
            )
            torch.nn.utils.vector_to_parameters(average.clone(), model.parameters())
            optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
            for _ in range(2):
                optimizer.zero_grad()
                torch.nn.functional.cross_entropy(model(features), labels).backward()
                optimizer.step()
            total += size * torch.nn.utils.parameters_to_vector(model.parameters()).detach()
        average = total / sum(SIZES)
    found = torch.cat([weights[name].flatten() for name in names])
    torch.testing.assert_close(found, average, rtol=0, atol=1e-12)

    # The head can report and evaluate, but only a machine with all files can re-execute.
    silos.head.command("report", "out")
    silos.head.command("evaluate", f"out/{SERVER}.safetensors")
    verify = ["replay", silos.head.path / "out" / "run.caps", "--verify"]
    assert "data of node 0 is not on this host" in silos.head.command(*verify, code=3)
    everything.command(*verify)


def test_a_host_without_allow_read_serves_only_standard_data(silos):
    flags = ["--hosts=hosts.toml", "--clock=real"]
    (silos.head.path / "made.toml").write_text(
        FEDAVG + "data = { name = 'synthetic', train = 64, test = 16 }\nmodel.name = 'logistic'"
    )
    with silos.joined(closed=["c"]):
        output = silos.head.train("files", flags=flags, code=5)
        assert "host c exited" in output
        assert "--allow-read" in output
        assert not list(silos.head.path.glob("out/*.safetensors"))
        silos.head.train("made", out="made", flags=flags)


@pytest.mark.parametrize(("rate", "code"), [("100", 0), ("1e39", 4)])
@pytest.mark.matrix(2)
def test_a_diverged_run_is_reported_without_the_data_of_its_nodes(everything, rate, code):
    everything.train("files", f"optimizer.lr={rate}", code=code)
    (everything.path / "train-1.csv").unlink()
    assert ("The first abnormal value" in everything.command("report", "out")) == (code == 4)


@pytest.mark.long
def test_python_task_on_hosts_matches_the_simulation(everything, silos):
    for host in silos.hosts.values():
        write_table(host.path / "sample.csv", *samples(5, 8, [0, 1]))
    everything.train("task", threads=2)
    silos.train("task", policy=["--allow-code=../head/silo.py:task"])
    assert_same_bits(silos.head.weights(node=SERVER), everything.weights(node=SERVER))
    output = everything.train("task", "data.node_sizes=[40,13,25]", out="wrong", code=2)
    assert "Task.train(1) has 12 samples, but data.node_sizes lists 13" in output


@pytest.mark.long
def test_head_needs_no_data_if_the_scenario_has_the_schema(everything, silos):
    plan = json.loads(silos.head.command("check", "files.toml", "--json"))
    assert sum("is not on this host" in warning for warning in plan["warnings"]) == 3
    (silos.head.path / "test.csv").unlink()
    silos.train("files", 'data.path=""', f"data.schema='{plan['scenario']['data']['schema']}'")
    everything.train("files")
    assert_same_bits(silos.head.weights(node=SERVER), everything.weights(node=SERVER))


@pytest.mark.long
def test_resume_on_hosts_refuses_changed_data_and_keeps_the_bits(everything, silos):
    everything.train("files", *SLOW)
    with silos.joined("--trust"):
        with silos.running(*SLOW) as run:
            wait_for_snapshots(silos.head, run, 3)
            run.send_signal(signal.SIGINT)
            assert run.wait(60) == 130
        resume = ["resume", "out", "--hosts=hosts.toml"]
        file = silos.hosts["c"].path / "train-1.csv"
        write_table(file, *samples(7, SIZES[1], CLASSES[1]))
        assert "data of node 1 has changed" in silos.head.command(*resume, code=5)
        write_table(file, *node_samples(1))
        assert "from the run snapshot" in silos.head.command(*resume)
    assert_same_bits(silos.head.weights(node=SERVER), everything.weights(node=SERVER))


@pytest.mark.long
def test_restarted_process_reloads_its_own_data(silos):
    settings = [*SLOW, "training.steps=100000", "membership.elastic=true", "protocol.min_workers=1"]
    settings += ["membership.failure_timeout=30s"]
    views = silos.head.path / "out" / "views.csv"
    with silos.joined() as agents, silos.running(*settings) as run:
        wait_for_snapshots(silos.head, run, 3)
        os.kill(node_processes_of(agents["c"])[0], signal.SIGKILL)
        wait_for(lambda: "node 1 rejoining" in views.read_text(), run)
        wait_for_snapshots(silos.head, run, 3)
        run.send_signal(signal.SIGINT)
        assert run.wait(60) == 130
    assert views.read_text().count("lost") == 1


@pytest.mark.long
def test_error_on_a_host_reaches_a_trusted_head(silos):
    write_table(silos.hosts["c"].path / "train-1.csv", *node_samples(1), header="a,b,d,y")
    output = silos.train("files", code=5, policy=["--trust"])
    assert "host c exited" in output
    assert 'has the columns "a", "b", "d", expected the columns "a", "b", "c"' in output


def test_processes_and_counted_sizes_match_the_simulation(everything):
    everything.train("files")
    everything.train("files", out="processes", flags=["--processes=2"])
    everything.train("files", "data.node_sizes=[]", out="counted")
    for out in ["processes", "counted"]:
        assert_same_bits(everything.weights(out, SERVER), everything.weights(node=SERVER))


def test_evaluation_on_the_training_data_spans_all_nodes(everything):
    everything.train("files")
    output = everything.command("evaluate", f"out/{SERVER}.safetensors", "--split=train", "--json")
    features, labels = map(np.concatenate, zip(*map(node_samples, range(3))))
    test = samples(9, 30, [0, 1, 2])[0]
    bias, weight = sorted(everything.weights(node=SERVER).values(), key=torch.Tensor.dim)
    logits = torch.from_numpy((features - test.mean(0)) / test.std(0)).float() @ weight.T + bias
    expected = torch.nn.functional.cross_entropy(logits, torch.from_numpy(labels)).item()
    assert json.loads(output)["files"][0]["loss"] == pytest.approx(expected, rel=1e-5)


@pytest.mark.long
def test_a_schema_gives_the_same_weights_as_its_test_set(everything):
    plan = json.loads(everything.command("check", "files.toml", "--json"))
    settings = ["model.name=mlp"]
    everything.train("files", *settings)
    settings += ['data.path=""', f"data.schema='{plan['scenario']['data']['schema']}'"]
    everything.train("files", *settings, out="untested")
    assert_same_bits(everything.weights("untested", SERVER), everything.weights(node=SERVER))


def test_columns_and_labels_are_matched_by_name(everything):
    everything.train("files")
    for name in ["test", "train-0", "train-1", "train-2"]:
        file = everything.path / f"{name}.csv"
        rows = [line.split(",") for line in file.read_text().split()]
        for row in rows[1:]:
            row[-1] = ["ant", "bee", "cat"][int(row[-1])]
        file.write_text(
            "\n".join(",".join(row[::-1] if name == "train-2" else row) for row in rows)
        )
    everything.train("files", "data.label=y", out="named")
    assert_same_bits(everything.weights("named", SERVER), everything.weights(node=SERVER))


def write_arrays(name, file, split, features, labels):
    arrays = {f"x_{split}": features, f"y_{split}": labels}
    np.savez(file, **arrays) if name == "npz" else save_file(arrays, file)


def paths(name, extension):
    return [
        f"data.name={name}",
        f"data.path=test{extension}",
        f'data.node_path="train-{{node}}{extension}"',
    ]


@pytest.mark.parametrize("name", ["npz", "safetensors"])
@pytest.mark.matrix(2)
def test_arrays_match_tables(everything, name):
    write_arrays(name, everything.path / f"test.{name}", "test", *samples(9, 30, [0, 1, 2]))
    for node in range(3):
        write_arrays(name, everything.path / f"train-{node}.{name}", "train", *node_samples(node))
    everything.train("files")
    everything.train("files", *paths(name, f".{name}"), out="arrays")
    assert_same_bits(everything.weights("arrays", SERVER), everything.weights(node=SERVER))
    features, labels = node_samples(1)
    for wrong, message in [
        ((features[:, :2].copy(), labels), "has samples of shape [2], expected [3]"),
        ((features.astype(np.uint8), labels), "only uint8 is divided by 255"),
        ((features, labels + 0.5), "has regression targets, expected the classes"),
    ]:
        write_arrays(name, everything.path / f"train-1.{name}", "train", *wrong)
        assert message in everything.train("files", *paths(name, f".{name}"), out="x", code=3)


def test_images_share_class_indices(everything):
    for name, (features, labels) in {
        "test": samples(9, 30, [0, 1, 2]),
        **{f"train-{node}": node_samples(node) for node in range(3)},
    }.items():
        images = np.tile((128 + 10 * features).astype(np.uint8)[:, :, None, None], (2, 2))
        write_arrays("npz", everything.path / f"{name}.npz", name.split("-")[0], images, labels)
    settings = [*paths("npz", ".npz"), "data.channels=first"]  # of the shape [3, 2, 2]
    output = everything.command(
        "check", "files.toml", *(f"--set={setting}" for setting in settings)
    )
    assert "node 1: 12 samples, by class: 0 0 12" in output
    everything.train("files", *settings, "data.flip=true")


def test_text_shares_the_vocabulary(everything):
    (everything.path / "test.txt").write_text("abcd" * 10)
    for node, size in enumerate(SIZES):
        (everything.path / f"train-{node}.txt").write_text("d" + "abcd"[node:][:2] * 2 * size)
    settings = [*paths("text", ".txt"), "data.context_length=4", "model.name=gpt"]
    settings += ["model.layers=1", "model.heads=1", "model.width=8"]
    everything.train("files", *settings)
    (everything.path / "train-1.txt").write_text("z" * 49)
    assert "train-1.txt" in everything.train("files", *settings, out="x", code=3)


@pytest.mark.parametrize(
    ("setting", "code", "message"),
    [
        ("data.node_sizes=[40,12]", 2, "has 2 entries, expected one for each of the 3 nodes"),
        ("data.node_sizes=[40,11,25]", 3, "has 12 samples, but data.node_sizes lists 11"),
        ("data.node_path=train-0.csv", 2, "must contain {node}"),
        ('data.node_path=""', 2, "requires data.node_path or a Python task"),
        ('data.path=""', 2, "set data.path to a test set, or set data.schema"),
        ("data.path=train-2.csv", 3, '"0", "1", "2", expected the classes "1", "2"'),
        ("data.schema=x", 2, "data.schema: malformed"),
        ("data.name=mnist", 2, "cannot be read per node"),
        ("data.validation=5", 0, " 5 validation"),
        ("data.folds=2", 0, " 38 validation"),
        ("data.test_fraction=0.2", 2, "all of data.path is the test set"),
        ('membership={elastic=true,data="redistribute"}', 2, "private samples cannot move"),
        ("partition.kind=dirichlet", 0, "data.node_path provides the data of each node"),
    ],
)
@pytest.mark.matrix(3)
def test_inconsistent_keys_are_reported(everything, setting, code, message):
    assert message in everything.command("check", "files.toml", f"--set={setting}", code=code)


def test_other_units_cause_a_warning(everything):
    assert "check their units" not in everything.command("check", "files.toml")
    features, labels = node_samples(2)
    write_table(everything.path / "train-2.csv", features * [1, 1000, 1], labels)
    assert 'train-2.csv: the features or channels "b" differ' in everything.train("files")
