"""`join --scenario`: the approved keys and files, and what a budget requires of them."""

import hashlib

import pytest
import torch
from safetensors.torch import save_file

from security import test_policy
from security.test_policy import HERE, PLUGIN, PROTOCOL, SCENARIO, SECRET, TABLE

pair = test_policy.pair

PRIVATE = "privacy = { level = 'sample', noise_multiplier = 50 }\n" + SCENARIO
APPROVED = ["--scenario=../s.toml", "--allow-code=."]
BUDGET = [*APPROVED, "--max-epsilon=1"]
READER = PROTOCOL.replace("if self.file and", "if False and")
TASK = """
import torch
import caps_runtime as caps
import helper

def make(table, rates):
    assert rates == {"a": [0.1, 1e-30, 3.0], "b.c": "x\\n'"}
    data = torch.utils.data.TensorDataset(torch.eye(8), torch.ones(8, 1))
    return caps.Task(
        model=torch.nn.Linear(8, 1),
        train=lambda node: data,
        test=data,
        loss=lambda model, batch: (model(batch[0]) - batch[1]).square().mean(),
    )
"""


@pytest.fixture(autouse=True)
def private_scenario(pair):
    pair.write("s.toml", PRIVATE)
    pair.write("host/test.csv", TABLE)


def write_on_both(pair, name, text):
    for side in "head", "host":
        pair.write(f"{side}/{name}", text)


def test_a_budget_needs_a_scenario(pair):
    output = pair.host.command("join", pair.address, "--max-epsilon=1", code=2)
    assert "--max-epsilon requires --scenario" in output


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (SCENARIO, "privacy.level: --max-epsilon requires"),
        (
            "protocol.name = 'fedavg'\n"
            + PRIVATE.replace("sample", "client").replace("steps", "rounds"),
            "privacy.noise_at",
        ),
        (PRIVATE.replace("node_sizes", "#"), "data.node_sizes: --max-epsilon requires"),
        (PRIVATE.replace("test.csv", "absent.csv"), "data.schema: --max-epsilon requires"),
        (PRIVATE.replace("steps = 4", f"epochs = {2**62}"), "training.epochs"),
        ("protocol.python = 'reader:Reader'\n" + PRIVATE, "cannot pin the module"),
    ],
    ids=["public", "server", "sizes", "schema", "overflow", "module"],
)
@pytest.mark.matrix(3)
def test_join_refuses_an_unfit_scenario_at_once(pair, text, error):
    pair.write("s.toml", text)
    pair.write("host/reader.py", READER)
    assert error in pair.host.command(
        "join", pair.address, *BUDGET, *pair.own_files, "--allow-code=reader", code=2
    )


@pytest.mark.long
def test_only_the_owner_sees_the_values_that_differ(pair):
    pair.write("head/times", "0.01\n")
    with pair.serve(*BUDGET):
        output = pair.request(
            "data.missing_values=['48213']",
            "data.node_sizes=[8, 9]",
            f"edge=[{{from=1, to=0, trace='{HERE}/times'}}]",
        )
        pair.request("name=other", code=0)
    for key in "data.missing_values", "data.node_sizes", "edge[0].trace":
        assert key in output
        assert key in pair.log
    assert "data.node_sizes approved: [8, 8] head: [8, 9]" in " ".join(pair.log.split())
    assert "[8, 8]" not in output


@pytest.mark.long
@pytest.mark.parametrize("is_declared", [False, True])
def test_the_head_cannot_choose_the_schema(pair, is_declared):
    pair.write("host/own.toml", PRIVATE)
    if is_declared:
        lines = pair.head.command("check", "../s.toml").splitlines()
        schema = next(line[line.index("schema = ") :] for line in lines if "schema = " in line)
        pair.write("host/own.toml", PRIVATE + schema)
        (pair.host.path / "test.csv").unlink()
    with pair.serve("--scenario=own.toml", "--max-epsilon=1"):
        pair.request(code=0)
        pair.write("head/test.csv", TABLE.replace("1.5", "7"))
        assert "has approved" in pair.request()
    assert "  data.schema\n" in pair.log


def test_a_head_gets_one_guess_at_a_file(pair):
    pair.write("s.toml", f"edge = [{{from=1, to=0, trace='{HERE}/labels'}}]\n" + SCENARIO)
    digest = hashlib.sha256(pair.write("host/labels", "0.01\n").read_bytes()).hexdigest()
    with pair.serve(*APPROVED):
        for guess in "0.02\n", "0.01\n":
            pair.write("head/labels", guess)
            output = pair.request()
            assert "a file of this or an earlier run differs" in output
            assert digest not in output
    assert f"SHA-256 of edge[0].trace\n    approved: {digest}" in pair.log
    pair.train(allow=APPROVED, code=0)


def test_the_keys_in_a_refusal_do_not_depend_on_files(pair):
    pair.write("s.toml", SCENARIO)
    pair.train(code=0)
    for value, side in enumerate([pair.head, pair.host]):
        weights = {
            name: torch.full_like(tensor, value) for name, tensor in pair.head.weights().items()
        }
        save_file(weights, side.path / "start")
    pair.write("s.toml", f"model.init_from = '{HERE}/start'\n" + SCENARIO)
    with pair.serve(*APPROVED):
        assert "cannot start: seed: differs" in pair.request("seed=9")
        assert "a file of this or an earlier run differs" in pair.request()
    assert "SHA-256 of model.init_from" in pair.log


@pytest.mark.long
@pytest.mark.parametrize("name", ["notes/deep/a", "notes/new", "times", "reader.py"])
def test_a_file_must_not_change_after_its_approval(pair, name):
    files = {"reader.py": READER, "notes/deep/a": "", "times": "0.01\n"}
    for file, text in files.items():
        write_on_both(pair, file, text)
    protocol = f"protocol = {{python='{HERE}/reader.py:Reader', file='{HERE}/notes'}}\n"
    pair.write("s.toml", f"{protocol}compute.trace = '{HERE}/times'\n{SCENARIO}")
    with pair.serve(*APPROVED):
        pair.write("host/train-1.csv", TABLE.replace("1.5", "7"))  # is not pinned
        pair.request(code=0)
        (pair.host.path / "executed").unlink()
        pair.write(f"host/{name}", f"{files.get(name, '')}# {SECRET}\n")
        output = pair.request()
    assert "a file has changed since this host approved it" in output
    assert f"{name.split('/')[0]}: has changed" in pair.log
    assert not (pair.host.path / "executed").exists()
    pair.assert_secret_stays_on_host(output)


@pytest.mark.long
def test_the_imports_and_options_of_a_task_are_pinned(pair):
    write_on_both(pair, "own.py", TASK)
    write_on_both(pair, "helper/__init__.py", "")
    pair.write(
        "s.toml",
        f"""
        nodes.count = 2
        data.node_sizes = [8, 8]
        protocol.name = "fedavg"
        training.rounds = 1
        privacy = {{ level = "client", noise_at = "clients", noise_multiplier = 50 }}
        task.python = "{HERE}/own.py:make"
        task.options.table = "train-1.csv"
        task.options.rates = {{ a = [0.1, 1e-30, 3.0], "b.c" = "x\\n'" }}
        """,
    )
    with pair.serve(*BUDGET):
        pair.request(code=0)
        for name in "helper/__init__.py", "train-1.csv":
            pair.write(f"host/{name}", "pass")
        assert "a file has changed" in pair.request()
    assert "helper/__init__.py: has changed" in pair.log
    assert "train-1.csv: has changed" in pair.log


@pytest.mark.long
def test_approval_with_a_plugin_groups_and_portable_kernels(pair):
    keys = f"""
        plugins.load = ["{PLUGIN}"]
        protocol.name = "typed_dsgd"
        cpu_kernels = "portable"
        optimizer.groups = [{{ parameters = ["*bias"], lr = 0.3 }}]
        """
    pair.write("s.toml", keys + PRIVATE)
    pair.train(allow=[*BUDGET, f"--allow-code={PLUGIN}"], code=0)
