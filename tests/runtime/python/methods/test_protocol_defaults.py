"""A protocol supplies defaults for the keys that the user has not set."""

import json
import tomllib
from pathlib import Path

import pytest

from extensions.test_protocols import assert_same_weights
from methods.test_feature_table import PROGRAMS, program

EXAMPLES = Path(__file__).parents[4] / "scenarios/protocols"
SCENARIO = """
nodes.count = 8
data.name = "synthetic"
model.name = "logistic"
training.epochs = 30
"""
FASHION = """
data = { name = "fashion_mnist", samples_per_node = 512 }
model.name = "logistic"
training = { epochs = 30, batch_size = 32 }
evaluation = { test_samples = 2000, every = 1000 }
recording.level = "off"
report.html = false
"""
PROTOCOLS = [
    entry["name"]
    for entry in json.loads(program("list", "protocols", "--json"))["components"]
    if entry["name"] not in PROGRAMS
]
OPINIONATED = "protocol.python=named.py:Opinionated"


@pytest.fixture(scope="module")
def box(shared_sandbox):
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    return shared_sandbox


def check(box, *settings, file="s.toml", code=0):
    return box.command("check", file, "--trust", *(f"--set={x}" for x in settings), code=code)


def resolved(box, *settings, **options):
    """Returns the scenario that `check` prints, which must come without a warning."""
    output = check(box, *settings, **options)
    assert "warning:" not in output
    return tomllib.loads(output)


@pytest.mark.parametrize("name", PROTOCOLS)
@pytest.mark.matrix(5)
def test_the_name_alone_is_valid_without_a_warning(box, name):
    for nodes in 4, 8, 16:
        resolved(box, f"protocol.name={name}", f"nodes.count={nodes}")


def example_of(box, name):
    """Returns the settings of a protocol's example, apart from its task and hardware."""
    tables = tomllib.loads(check(box, file=EXAMPLES / f"{name}.toml"))
    return [
        f"{table}.{key}={value if type(value) is float else json.dumps(value)}"
        for table in ("nodes", "topology", "communication", "optimizer", "protocol")
        for key, value in tables[table].items()
    ]


@pytest.mark.long
@pytest.mark.parametrize("name", PROTOCOLS)
def test_the_name_alone_trains_as_well_as_the_example(box, name):
    """Both train on the same task, with the same number of samples and steps per node."""

    def train(*settings):
        box.train("fashion", *settings, flags=["--force"])
        return json.loads((box.path / "out/summary.json").read_text())

    (box.path / "fashion.toml").write_text(FASHION)
    example = train(*example_of(box, name))["mean_test_acc"]
    for nodes in 4, 8, 16:
        summary = train(f"protocol.name={name}", f"nodes.count={nodes}")
        assert not summary["warnings"]
        assert summary["mean_test_acc"] > max(0.65, example - 0.05)


@pytest.mark.parametrize(
    ("name", "settings", "expected"),
    [
        ("admm_sgd", [], {"communication.kind": "round", "communication.steps": 4}),
        ("admm_isvr", ["communication.steps=6"], {"communication.steps": 6}),
        ("admm_sgd", ["communication.kind=rotation", "communication.interval=4"], {}),
        ("d_squared", [], {"topology.lazy": True}),
        ("d_squared", ["topology={kind='full', lazy=false}"], {"topology.lazy": False}),
        ("noloco", [], {"topology.kind": "full", "communication.kind": "random_matching"}),
        ("noloco", ["topology.kind=ring"], {"topology.kind": "ring"}),
        ("async_diloco", ["nodes.count=12"], {"protocol.outer_delay": 12}),
        ("async_diloco", ["protocol.outer=adam"], {"protocol.outer": "adam"}),
        ("fedbuff", ["nodes.count=64"], {"protocol.buffer_size": 35}),
        ("fedbuff", ["nodes.count=64", "protocol.concurrency=8"], {"protocol.buffer_size": 10}),
    ],
)
def test_the_resolved_scenario_has_the_defaults(box, name, settings, expected):
    scenario = resolved(box, f"protocol.name={name}", *settings)
    for path, value in expected.items():
        table, key = path.split(".")
        assert scenario[table][key] == value


@pytest.mark.parametrize(
    ("name", "setting", "code", "message"),
    [
        ("admm_sgd", "communication.kind='every_step'", 0, "may be unstable"),
        ("async_diloco", "protocol.outer_delay=4", 0, "may be unstable"),
        ("admm_isvr", "communication.kind='every_step'", 2, "piw"),
        ("d_squared", "topology.lazy=false", 2, "set topology.lazy = true"),
        ("noloco", "communication.kind='every_step'", 2, "exchanges in random pairs"),
    ],
)
def test_an_explicit_key_still_warns_or_is_refused(box, name, setting, code, message):
    assert message in check(box, f"protocol.name={name}", setting, code=code)
    (box.path / "own.toml").write_text(f"{SCENARIO}{setting}")
    assert message in check(box, f"protocol.name={name}", file="own.toml", code=code)


def test_a_python_protocol_has_defaults_and_warnings(box):
    scenario = resolved(box, OPINIONATED)
    assert scenario["topology"]["kind"] == "full"
    assert scenario["protocol"]["window"] == 7
    assert (scenario["optimizer"]["name"], scenario["optimizer"]["lr"]) == ("adam", 0.003)
    # Adam's rate is not meant for another optimizer.
    assert resolved(box, OPINIONATED, "optimizer.name=sgd")["optimizer"]["lr"] != 0.003
    assert "warning: set protocol.window = 7" in check(box, OPINIONATED, "protocol.window=8")


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    ("key", "error"),
    [("data.path", "cannot set 'data'"), ("topology.knid", "the protocol's defaults:")],
)
def test_an_invalid_default_is_refused(box, key, error):
    assert error in check(box, OPINIONATED, f"protocol.extra={key}", code=2)


@pytest.mark.parametrize(
    ("parent", "changes"),
    [
        ([], ["protocol.name=noloco"]),
        (["protocol.name=noloco"], ["protocol.name=admm_sgd"]),
        (["protocol.name=admm_sgd"], ["protocol.name=d_squared"]),
        (["protocol.name=admm_sgd", "communication.steps=6"], ["protocol.name=admm_isvr"]),
        (["protocol.name=d_squared", "topology.kind=star"], ["protocol.name=dsgd"]),
        (["protocol.name=async_diloco"], ["nodes.count=8"]),
        (["protocol={name='async_diloco', outer='adam'}"], ["seed=5"]),
    ],
)
def test_a_fork_from_the_start_equals_a_new_run(sandbox, parent, changes):
    sandbox.train("protocols", *parent, out="parent")
    sandbox.command("fork", "parent", "--at=start", "--out=fork", *(f"--set={x}" for x in changes))
    sandbox.train("protocols", *parent, *changes, out="new")
    fork, new = ((sandbox.path / out / "scenario.toml").read_text() for out in ("fork", "new"))
    for table in "topology", "communication", "protocol":
        assert tomllib.loads(fork)[table] == tomllib.loads(new)[table]


@pytest.mark.long
def test_a_study_and_several_processes_get_the_defaults(sandbox):
    (sandbox.path / "names.study.toml").write_text("""
base = "protocols.toml"
seeds = [1]
[methods]
noloco = { protocol = { name = "noloco", local_steps = 4 } }
d_squared = { protocol.name = "d_squared" }
""")
    assert "warning" not in sandbox.command("study", "names.study.toml", "--out=study").lower()
    sandbox.train("protocols", "protocol.name=admm_isvr", out="one")
    sandbox.train("protocols", "protocol.name=admm_isvr", out="two", flags=["--processes=2"])
    assert_same_weights(sandbox, "one", "two")


def test_a_saved_default_does_not_conflict_with_the_task(sandbox):
    """Replay, resume and hosts read the resolved scenario, which lists the default."""
    (sandbox.path / "own.py").write_text("""
import torch, caps_runtime as caps
def task():
    return caps.Task(
        torch.nn.Linear(1, 2),
        [(torch.ones(1), 0)] * 256,
        outer_optimizer=lambda model: torch.optim.SGD(model.parameters(), lr=0.1),
    )
""")
    (sandbox.path / "s.toml").write_text(
        'task.python = "own.py:task"\nprotocol.name = "async_diloco"\nnodes.count = 8'
    )
    (sandbox.path / "saved.toml").write_text(check(sandbox))
    assert resolved(sandbox, file="saved.toml")["protocol"]["outer_delay"] == 8
    assert "conflicts with Task.outer" in check(sandbox, "protocol.outer_delay=9", code=2)
