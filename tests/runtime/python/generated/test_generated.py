"""A few seeds of the campaign, and the scenarios of faults that it has found."""

import json

import pytest

from conftest import LONG_TESTS
from generated import campaign
from generated.declarations import SELECTORS
from generated.properties import FILE, Case
from generated.sandbox import CampaignSandbox
from generated.strategies import from_toml, to_toml
from methods.test_feature_table import PROGRAMS


@pytest.fixture(scope="module")
def generator(tmp_path_factory):
    return campaign.Generator(CampaignSandbox(tmp_path_factory.mktemp("generated")))


def test_fixed_seeds(generator, tmp_path):
    results = []
    for seed in range(100, 200 if LONG_TESTS else 106):
        results.append(generator.check_seed(seed, tmp_path, shrink=False))
        assert "failed" not in results[-1], f"seed {seed}:\n{(tmp_path / FILE).read_text()}"
    print(campaign.report(results))
    assert len(campaign.streak(results)) >= 0.8 * len(results)


def test_every_key_has_values_or_a_reason(generator):
    """Otherwise `values` raises an error that names the key."""
    declarations = generator.declarations
    for table in declarations.tables:
        declarations.values(table, {})
    for key in SELECTORS.keys() - {"data.name"}:
        for name in set(declarations.choices(key)) - PROGRAMS:
            declarations.values(key.partition(".")[0], {key: name})


SMALL = {
    "seed": 283,
    "nodes.count": 3,
    "data": {"name": "synthetic", "train": 96, "test": 12, "height": 4, "width": 4},
    "model.name": "logistic",
    "training": {"batch_size": 8, "epochs": 6},
}


@pytest.mark.parametrize(
    ("protocol", "fault", "expected"),
    [
        ("allreduce_sgd", None, "threads fork resume replay processes network target scores"),
        # The interruption reaches an offline node first.
        ("dsgd", {"kind": "join", "at": "220ms", "node": 0}, "resume chaos"),
        # A view makes it send float64 sums.
        ("push_sum", {"kind": "leave", "at": "89ms", "node": 2}, "target"),
    ],
)
def test_properties_apply_and_hold(generator, protocol, fault, expected):
    scenario = SMALL | {"protocol.name": protocol} | ({"fault": [fault]} if fault else {})
    result = generator.check(scenario, {}, None)
    assert result.get("error") is None
    assert set(expected.split()) <= set(result["applied"])


@pytest.mark.parametrize(
    ("protocol", "length"),
    [("ad_psgd", {"training.epochs": 3}), ("fedavg", {"training.duration": "400ms"})],
)
def test_properties_of_time_apply_and_hold(generator, protocol, length):
    scenario = {key: x for key, x in SMALL.items() if key != "training"} | length
    scenario |= {"protocol.name": protocol, "node": [{"id": 1, "slowdown": 3.0}]}
    result = generator.check(scenario, {}, None)
    assert result.get("error") is None
    assert {"prefix", "curves", "evaluations", "fork", "replay"} <= set(result["applied"])


#: Scenarios that the campaign has found, by their fault.
FOUND = {
    "a replay stops on the scores that its snapshot holds": {
        "seed": 876,
        "data": SMALL["data"] | {"classes": 3, "folds": 3},
        "protocol.name": "ad_psgd",
        "training": {"batch_size": 8, "epochs": 2},
        "link.latency": "2ms",
        "devices.file": "devices.csv",
        "model.shared_init": False,
        "lr_schedule.kind": "polynomial",
        "stopping.target": 0.5,
    },
    "a restarted server repeats the version of its weights": {
        "seed": 66,
        "nodes.count": 5,
        "protocol.python": "composed.py:FreeSites",
        "protocol.sites": 2,
        "protocol.operations": "average",
        "protocol.local_steps": 2,
        "training": {"batch_size": 8, "rounds": 5},
        "link.latency": "5ms",
        "compute.slowdown": 3.0,
        "fault": [{"kind": "restart", "at": "42ms", "node": 5, "duration": "50ms"}],
    },
    "a timer outlives a site's round": {
        "protocol.python": "composed.py:Sites",
        "protocol.operations": "average sleep",
        "protocol.sites": 2,
        "protocol.deadline": "7ms",
        "training": {"batch_size": 8, "rounds": 5},
    },
    "a compressor refuses small fields": {
        "protocol.python": "composed.py:Neighbors",
        "protocol.operations": "train alternate",
        "protocol.compressor": "quantize8",
    },
    "a recovering server serves a removed worker": {
        "nodes.count": 4,
        "protocol.python": "composed.py:Servers",
        "protocol.operations": "ask/2 perturb",
        "protocol.asynchronous": True,
        "protocol.min_workers": 1,
        "training": {"batch_size": 8, "steps": 13},
        "link.latency": "5ms",
        "network.max_window": 4104,
        "fault": [
            {"kind": "pause", "at": "78ms", "node": 0, "duration": "1500ms"},
            {"kind": "restart", "at": "28ms", "node": 4, "duration": "50ms"},
        ],
    },
    "a view changes the neighbors of a draining server": {
        "seed": 329,
        "nodes.count": 5,
        "protocol.python": "composed.py:Servers",
        "protocol.operations": "perturb",
        "protocol.min_workers": 1,
        "training": {"batch_size": 8, "steps": 6},
        "recording.snapshot_every": "5 steps",
        "link.jitter": "30ms",
        "link.message_loss": 0.2,
        "link.duplicate": 0.1,
        "fault": [
            {"kind": "leave", "at": "30ms", "node": 3},
            {"kind": "pause", "at": "24ms", "node": 2, "duration": "20ms"},
            {
                "kind": "restart",
                "at": "76ms",
                "nodes": [4],
                "duration": "20ms",
                "rate": "1 per 200ms",
            },
        ],
    },
}


@pytest.mark.long
@pytest.mark.parametrize("fault", FOUND)
def test_found_scenarios_pass(generator, fault):
    result = generator.check(SMALL | FOUND[fault], {}, None)
    assert result.get("error") is None
    assert "ends" in result["applied"]


@pytest.mark.long
def test_a_failure_shrinks_to_a_small_runnable_file(generator, tmp_path, monkeypatch):
    def has_two_nodes(case):
        assert case.scenario["nodes.count"] == 2

    monkeypatch.setattr(campaign, "PROPERTIES", [has_two_nodes])
    assert any("failed" in generator.check_seed(seed, tmp_path) for seed in range(128, 138))
    case = Case(generator.sandbox, from_toml((tmp_path / FILE).read_text().splitlines()))
    assert case.scenario["nodes.count"] == 3
    assert not case.has("fault link.* task.* topology.*")
    case.start()
    assert case.code == 0


@pytest.mark.long
def test_a_composed_protocol_conforms_on_its_own_task(sandbox):
    scenario = {
        "task.python": "composed.py:task",
        "training.steps": 12,
        "protocol.operations": "train average average/3",
        "protocol.complete": False,
    }
    (sandbox.path / FILE).write_text(to_toml(scenario))
    flags = f"--scenario={FILE}", "--timeout=200", "--out=out", "--json"
    checks = json.loads(sandbox.command("test-protocol", "composed.py:Ring", *flags))["checks"]
    assert [x["name"] for x in checks if x["result"] != "passed"] == [
        "crash of any one node",  # a ring aborts without elastic membership
        "convergence",
        "message sizes",
    ]
    assert "composed.py:task" in (sandbox.path / "out/parent.toml").read_text()
