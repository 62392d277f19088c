"""`training.duration` and `evaluation.every` with each protocol, with faults, on both clocks.

A cut is the set of models that one evaluation scores. Here, most cuts are taken at equal times.
"""

import json

import pytest

from faults.test_recovery import summary
from methods.test_feature_table import SETTINGS, program, protocols

TIMED = "training.duration=450ms", "evaluation.every=100ms"
#: The position and time of each cut. The last interval is shorter.
CUTS = [(1, 0.1), (2, 0.2), (3, 0.3), (4, 0.4), (5, 0.45)]
UNEVEN = "node=[{id=1, slowdown=3}]", "link.latency=1ms"


def scored(sandbox, node, out="out"):
    return [row for row in sandbox.metrics(out) if int(row["node"]) == node and row["test_loss"]]


def cuts(sandbox, node):
    return [(int(row["interval"]), float(row["virtual_time"])) for row in scored(sandbox, node)]


def check_replay(sandbox):
    output = sandbox.command("replay", "out", "--verify", "--trust", "--threads=1")
    assert "all as recorded" in output


def check_saved_models(sandbox):
    """The final weights are those of the last rows."""
    nodes = summary(sandbox)["result"]["nodes"]
    output = sandbox.command("evaluate", *(f"out/{node}.safetensors" for node in nodes), "--json")
    files = json.loads(output[output.index("{\n") :])["files"]
    reported = [float(scored(sandbox, node)[-1]["test_loss"]) for node in nodes]
    assert [file["loss"] for file in files] == pytest.approx(reported)


def check_timed_run(sandbox):
    result = summary(sandbox)
    assert result["status"] == "ok", result["warnings"]
    assert result["virtual_seconds"] == 0.45
    assert result["result"]["nodes"]
    for node in result["result"]["nodes"]:
        assert cuts(sandbox, node) == CUTS
        assert len({row["test_loss"] for row in scored(sandbox, node)}) > 1
        assert (sandbox.path / f"out/{node}.safetensors").exists()
    check_replay(sandbox)


@pytest.fixture(scope="module")
def options():
    listed = json.loads(program("list", "protocols", "--json"))["components"]
    return {entry["name"]: {option["key"] for option in entry["options"]} for entry in listed}


@pytest.mark.parametrize("variant", protocols())
def test_every_protocol_is_cut_and_ended_by_time(sandbox, options, variant):
    name = variant.partition(",")[0]
    settings = [f"protocol.name={name}", *SETTINGS.get(variant, ())]
    if "local_steps" in options[name]:
        settings.append("protocol.local_steps=4")
    sandbox.train("tiny", "nodes.count=6", "checkpoint.every=0", *TIMED, *UNEVEN, *settings)
    check_timed_run(sandbox)


PERSONAL = "model.tensors={'*.bias'='personal'}"


@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.name=sync_sgd", "protocol.servers=2"],
        ["protocol.name=async_sgd", "protocol.servers=2"],
        ["protocol.name=fedavg", "protocol.clients_per_round=2"],
        ["protocol.name=fedavg", "protocol.local_steps=2", PERSONAL],
        ["protocol.name=dsgd", PERSONAL],
        ["protocol.name=pdmm_sgd", "communication.mode=async"],
        ["protocol.python=peers.py:Noisy"],
    ],
    ids=" ".join,
)
def test_variants_save_the_models_of_the_last_cut(sandbox, settings):
    sandbox.train("protocols", *TIMED, *UNEVEN, *settings)
    check_timed_run(sandbox)
    if "python" not in settings[0]:
        check_saved_models(sandbox)


@pytest.mark.parametrize("protocol", ["allreduce_sgd", "sync_sgd"])
def test_an_unfinished_round_is_discarded(sandbox, protocol):
    settings = f"protocol.name={protocol}", "node=[{id=1, slowdown=3}]"
    sandbox.train("protocols", *settings, "training.duration=170ms")
    sandbox.train("protocols", *settings, "training.steps=5", out="steps")
    for node in summary(sandbox)["result"]["nodes"]:
        timed, counted = sandbox.weights("out", node), sandbox.weights("steps", node)
        assert all(timed[name].equal(counted[name]) for name in counted)


def test_finished_peers_stay_in_later_cuts(sandbox):
    """Twelve steps take 0.12 s, and 0.48 s at the straggler."""
    straggler = "node=[{id=1, slowdown=4}]"
    sandbox.train("protocols", "protocol.name=ad_psgd", "evaluation.every=100ms", straggler)
    assert cuts(sandbox, 1) == [*CUTS[:4], (5, 0.48)]
    assert cuts(sandbox, 0)[:2] == [(1, 0.1), (2, 0.12)]
    rows = scored(sandbox, 0)
    assert [int(row["step"]) for row in rows] == [10, 12, 12, 12, 12]
    assert [bool(row["train_loss"]) for row in rows] == [True, True, False, False, False]
    assert len({row["test_loss"] for row in rows[1:]}) == 1
    check_replay(sandbox)


def test_a_duration_with_cuts_by_progress(sandbox):
    """An epoch has four steps. The fast peers lead by many evaluations."""
    settings = "protocol.name=ad_psgd", "training.duration=850ms", "evaluation.every=2"
    sandbox.train("protocols", *settings, "node=[{id=1, slowdown=5}]")
    assert summary(sandbox)["status"] == "ok"
    assert "epoch" in sandbox.metrics()[0]
    assert [int(row["step"]) for row in scored(sandbox, 0)] == [*range(8, 81, 8), 85]
    assert [int(row["step"]) for row in scored(sandbox, 1)] == [8, 16, 17]
    check_saved_models(sandbox)


FAULTS = {
    "crash": "kind='crash'",
    "pause": "kind='pause', duration='100ms'",
    "pause beyond the end": "kind='pause', duration='800ms'",
    "rejoin": "kind='restart', duration='100ms'",
}


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("protocol", ["dsgd", "allreduce_sgd", "async_sgd", "fedavg"])
def test_faults_delay_neither_cuts_nor_the_end(sandbox, protocol, fault):
    settings = f"fault=[{{node=2, at='155ms', {FAULTS[fault]}}}]", "membership.elastic=true"
    sandbox.train("protocols", f"protocol.name={protocol}", *TIMED, *settings)
    result = summary(sandbox)
    assert result["virtual_seconds"] == 0.45
    assert cuts(sandbox, result["result"]["nodes"][0]) == CUTS
    if fault == "crash":
        assert result["excluded_nodes"] == [2]
    elif fault in ("pause", "rejoin"):
        assert result["excluded_nodes"] == []
        if result["result"]["models"] == "peers":
            assert cuts(sandbox, 2)[-2:] == CUTS[-2:]
    check_replay(sandbox)


@pytest.mark.parametrize("protocol", ["ad_psgd", "fedavg"])
def test_early_stopping_counts_intervals(sandbox, protocol):
    third = "stopping={metric='loss', patience=2, min_delta=100}"
    sandbox.train("protocols", f"protocol.name={protocol}", *TIMED, *UNEVEN, third)
    result = summary(sandbox)
    assert result["status"] == "ok"
    assert (result["stopping"]["reason"], result["stopping"]["interval"]) == ("patience", 3)
    assert all(cuts(sandbox, node) == CUTS[:3] for node in result["result"]["nodes"])
    check_saved_models(sandbox)


@pytest.mark.parametrize("processes", [1, 2])
@pytest.mark.parametrize("protocol", ["dsgd", "async_sgd"])
@pytest.mark.matrix(3)
def test_the_real_clock(sandbox, protocol, processes):
    """A busy machine may delay or skip a cut, but the last one is always taken."""
    settings = f"protocol.name={protocol}", "compute.delay=50ms"
    flags = "--clock=real", f"--processes={processes}"
    # The last interval is long, so that a node whose clock starts late also ends in it.
    times = "training.duration=2450ms", "evaluation.every=500ms"
    sandbox.train("protocols", *times, *settings, flags=flags)
    result = summary(sandbox)
    assert result["status"] == "ok", result["warnings"]
    for node in result["result"]["nodes"]:
        positions = [position for position, _ in cuts(sandbox, node)]
        assert positions == sorted(set(positions))
        assert positions[-1] == 5
    check_saved_models(sandbox)
    check_replay(sandbox)


STRAGGLER = "node=[{id=1, slowdown=4}]"


def test_finished_workers_are_scored_with_the_server_model_of_each_cut(sandbox):
    settings = "protocol.name=async_sgd", "evaluation.every=100ms", PERSONAL
    sandbox.train("protocols", *settings, STRAGGLER)
    assert cuts(sandbox, 0) == cuts(sandbox, 1) == [*CUTS[:4], (5, 0.48)]
    assert len({row["test_loss"] for row in scored(sandbox, 0)}) == 5
    check_saved_models(sandbox)


def test_checkpoints_include_finished_peers(sandbox):
    settings = "protocol.name=ad_psgd", "evaluation.every=100ms", "checkpoint.every=400ms"
    sandbox.train("protocols", *settings, STRAGGLER)
    assert (sandbox.path / "out/checkpoints/interval-000004/0.safetensors").exists()


def test_an_unchanged_model_costs_no_patience(sandbox):
    settings = "protocol.name=diloco", "protocol.local_steps=35"
    sandbox.train("protocols", *TIMED, *settings, "stopping={patience=1, min_delta=100}")
    assert summary(sandbox)["stopping"]["interval"] == 4


@pytest.mark.parametrize("protocol", ["dsgd", "sync_sgd", "fedavg"])
@pytest.mark.matrix(3)
def test_a_spent_privacy_budget_does_not_wait_for_the_interval(sandbox, protocol):
    privacy = "privacy={level='sample', noise_multiplier=1, max_epsilon=8}"
    sandbox.train("protocols", f"protocol.name={protocol}", "training.duration=100s", privacy)
    result = summary(sandbox)
    assert (result["status"], result["stopping"]["reason"]) == ("ok", "epsilon")
    assert 0 < result["virtual_seconds"] < 1
    check_replay(sandbox)


def test_a_server_that_is_down_at_the_end_leaves_its_last_cut(sandbox):
    settings = "protocol.name=async_sgd", "nodes.count=3"
    fault = "fault=[{node=3, at='440ms', kind='restart', duration='20ms'}]"
    sandbox.train("protocols", *TIMED, *settings, fault, code=5)
    sandbox.train("protocols", *settings, "training.duration=400ms", out="cut")
    saved, expected = sandbox.weights("out", 3), sandbox.weights("cut", 3)
    assert all(saved[name].equal(expected[name]) for name in expected)
