"""All outputs agree on the result, and saved models reproduce their scores in plain PyTorch."""

import json
import re
from pathlib import Path
from statistics import mean
from urllib.request import Request, urlopen

import pytest
from pytest import approx
from torch.nn import functional
from torch.testing import assert_close

import caps_runtime as caps
from caps_runtime.report.data import read_metrics
from caps_runtime.studies.definition import Objective
from caps_runtime.studies.target_cost import cost_of_target
from tasks import personal

NODES = SERVER = 3
SCENARIO = f"""
task.python = "personal.py:disagreeing"
nodes.count = {NODES}
training.batch_size = 0
optimizer.lr = 0.3
evaluation.metric = "loss"
checkpoint = {{ every = 1, keep = 0, best = true }}
"""
BUILT_IN = f"""
nodes.count = {NODES}
data = {{ name = "synthetic", height = 4, width = 4, train = 600, test = 200 }}
model.name = "logistic"
optimizer.lr = 0.2
"""
EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
HEADS = "model.tensors={'head.*'='personal'}"
ROUNDS, EPOCHS, SAMPLED = "training.rounds=8", "training.epochs=8", "protocol.clients_per_round=2"
DITTO = [f"protocol.python={EXAMPLES}/ditto.py:Ditto", ROUNDS]
PERSONAL = {
    "ditto_sampled": [*DITTO, SAMPLED],
    "ditto": DITTO,
    "ditto_real": [*DITTO, SAMPLED, "clock.kind=real"],
    "slices": ["protocol={name='sync_sgd', servers=2}", EPOCHS, HEADS],
    "asynchronous": ["protocol.name=async_sgd", EPOCHS, HEADS],
    "peers": ["protocol.name=dsgd", EPOCHS, HEADS],
    "fedper_real": ["protocol.name=fedavg", ROUNDS, SAMPLED, HEADS, "clock.kind=real"],
    "sites": ["protocol={name='hierarchical_fedavg', sites=2}", ROUNDS, HEADS],
    "fedbuff": ["protocol={name='fedbuff', buffer_size=2}", ROUNDS, HEADS],
}


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "built_in.toml").write_text(BUILT_IN)
    return sandbox


def own_loss(weights, node):
    model = personal.classifier().eval()
    model.load_state_dict(weights)
    inputs, labels = personal.shard(node).tensors
    return functional.cross_entropy(model(inputs), labels).item()


def check_personal_models(box, nodes=range(NODES)):
    """Compares the final models and all checkpoints with their scores, and returns the run."""
    run = caps.load(box.path / "out")
    assert run.summary["result"] == {"models": "personal", "nodes": [*nodes], "test_data": "own"}
    losses = [own_loss(run.state_dict(node), node) for node in nodes]
    assert run.summary["mean_test_loss"] == approx(mean(losses))
    assert read_metrics(run.folder).final["mean_test_loss"] == approx(mean(losses))
    scores = run.metrics.set_index(list(run.metrics.columns[:2]))["test_loss"]
    for node in nodes:
        best = box.weights("out/checkpoints/best", node)
        assert own_loss(best, node) == approx(scores[node].min())
        for file in run.folder.glob(f"checkpoints/*-*/{node}.safetensors"):
            position = int(file.parent.name.split("-")[1])
            if (node, position) not in scores.index:  # an idle client is saved without a score
                assert scores[node].index.min() < position
                continue
            assert own_loss(box.weights(file.parent, node), node) == approx(scores[node, position])
    assert not (run.folder / f"checkpoints/best/{SERVER}.safetensors").exists()
    return run


@pytest.mark.matrix(3)
@pytest.mark.parametrize("name", PERSONAL)
def test_personal_models_are_scored_on_their_own_data(box, name):
    output = box.train("s", *PERSONAL[name], "evaluation.at_start=true")
    run = check_personal_models(box)
    curve = list(read_metrics(run.folder).curve_by_position("test_loss")["mean"])
    initial = personal.classifier().state_dict()
    assert curve[0] == approx(mean(own_loss(initial, node) for node in range(NODES)))
    printed = re.findall(r"test loss ([\d.]+)", output)
    assert [*map(float, printed[-2:])] == approx([run.summary["mean_test_loss"]] * 2, abs=1e-3)


@pytest.mark.matrix(3)
@pytest.mark.parametrize("name", PERSONAL)
def test_stopping_keeps_the_personal_models_that_met_the_target(box, name):
    box.train("s", *PERSONAL[name], "stopping.target=9", "evaluation.every=4", "checkpoint.every=4")
    summary = check_personal_models(box).summary
    assert summary["stopping"]["reason"] == "target"
    assert summary["stopping"]["best"]["value"] == approx(summary["mean_test_loss"])


def test_a_study_target_is_not_reached_by_one_client(box):
    box.train("built_in", *DITTO, "protocol.clients_per_round=1")
    run = read_metrics(box.path / "out")
    scores = run.values("test_loss").pivot_table("value", "position", "node")
    best = scores.ffill().dropna().mean(axis=1).min()
    assert scores.mean(axis=1).min() < best - 1e-6
    assert not cost_of_target(run, best - 1e-6, Objective("loss", minimize=True))
    assert cost_of_target(run, best + 1e-6, Objective("loss", minimize=True))


def test_a_study_target_waits_for_all_clients(box):
    box.train("built_in", *DITTO, "protocol.clients_per_round=1")
    run = read_metrics(box.path / "out")
    complete = run.values("test_loss").groupby("node")["position"].min().max()
    (row,) = (row for row in run.rows if (row["node"], row["position"]) == (SERVER, complete))
    cost = cost_of_target(run, 99, Objective("loss", minimize=True))
    assert cost["seconds_to_target"] == row["time"]


def test_a_result_of_only_some_personal_models_says_so(box):
    output = box.train("built_in", *DITTO, "protocol.clients_per_round=1", "stopping.target=0.001")
    assert "personal models of 1 of 3 nodes" in output
    assert len(caps.load(box.path / "out").summary["result"]["nodes"]) == 1
    options = "--directions=random", "--grid=3", "--samples=10", "--trust"
    assert "note: out: the run scores personal models" in box.command("landscape", "out", *options)


def test_a_fork_stops_with_the_same_personal_models(box):
    stopping = "stopping={patience=5, min_delta=9}"
    box.train("s", *DITTO, "protocol.clients_per_round=1", stopping, "recording.snapshot_every=1")
    run = caps.load(box.path / "out", trust=True)
    fork = run.fork(len(run.events) // 2, out=box.path / "fork", threads=1, quiet=True)
    for key in "result", "stopping", "mean_test_loss":
        assert fork.summary[key] == run.summary[key]


def test_evaluate_and_the_report_use_each_clients_samples(box):
    holdout = "evaluation={per_client=true, client_holdout=0.2}"
    box.train("built_in", *DITTO, holdout, "report.html=true")
    summary = caps.load(box.path / "out").summary
    assert summary["clients"]["test_acc"]["mean"] == approx(summary["mean_test_acc"])
    found = json.loads(box.command("evaluate", "out/1.safetensors", "--json", "--trust"))["files"]
    assert (found[0]["samples"], found[0]["loss"]) == (40, approx(summary["nodes"][1]["test_loss"]))
    assert "all personal models" in (box.path / "out/report.html").read_text()


def test_per_client_metrics_use_the_samples_of_the_final_mean(box):
    box.train(
        "built_in", *DITTO, "evaluation={per_client=true, client_holdout=0.2, test_samples=5}"
    )
    summary = caps.load(box.path / "out").summary
    assert summary["clients"]["test_loss"]["mean"] == approx(summary["mean_test_loss"])


@pytest.mark.parametrize("protocol", [DITTO[:1], ["protocol.name=fedavg", HEADS]])
def test_a_checkpoint_has_the_models_of_idle_clients(box, protocol):
    """They are those with which a run of that length ends."""
    settings = *protocol, "protocol.clients_per_round=1", "evaluation.every=100"
    box.train("s", *settings, "training.rounds=14", "checkpoint.every=7")
    box.train("s", *settings, "training.rounds=7", "checkpoint.every=0", out="short")
    (active,) = (int(row["node"]) for row in box.metrics() if is_scored_client(row, 7))
    for node in range(NODES):
        saved = box.weights("out/checkpoints/round-000014", node)
        assert_close(saved, box.weights("out", node), rtol=0, atol=0)
        if node != active:
            saved = box.weights("out/checkpoints/round-000007", node)
            assert_close(saved, box.weights("short", node), rtol=0, atol=0)
    scored = {row["round"] for row in box.metrics() if row["test_loss"]}
    assert scored == {"7", "14"}


def is_scored_client(row, position):
    return int(row["round"]) == position and int(row["node"]) != SERVER and row["test_loss"]


def test_unequal_losses_of_clients_are_no_divergence(box):
    box.train("s", *DITTO, "task.python=personal.py:unequal_scales")
    summary = caps.load(box.path / "out").summary
    assert summary["nodes"][2]["test_loss"] > 1e4 * summary["nodes"][0]["test_loss"]
    assert summary["status"] == "ok"


def test_the_viewer_predicts_each_nodes_own_samples(box):
    settings = "training.steps=2", "model.tensors={'*bias'='personal'}"
    partition = "partition={kind='class_windows', classes_per_node=3, shift=3}"
    box.train("built_in", *settings, partition, "evaluation={per_client=true, client_holdout=0.2}")
    with caps.load(box.path / "out", trust=True).viewer() as viewer:
        address, token = viewer.url.split("/?token=")

        def targets(node):
            body = json.dumps({"node": node, "event": 10}).encode()
            headers = {"Authorization": f"Bearer {token}"}
            with urlopen(Request(f"{address}/api/1/predictions", body, headers)) as reply:
                return {sample["target"] for sample in json.load(reply)["samples"]}

        assert not targets(0) & targets(1)


@pytest.mark.long
def test_the_report_omits_confusion_matrices_that_are_too_large(box):
    box.train("built_in", "training.steps=1", "data.classes=4000", "report.html=true")
    assert "4 x 4000 x 4000 cells" in (box.path / "out/report.html").read_text()


def test_personal_models_are_validated_on_their_own_data(box):
    box.train("s", *DITTO, "data.validation=18")
    files = [f"out/{node}.safetensors" for node in range(NODES)]
    output = box.command("evaluate", *files, "--split=validation", "--json", "--trust")
    found, rows = json.loads(output)["files"], caps.load(box.path / "out").summary["nodes"]
    assert sum(file["samples"] for file in found) == 18
    assert [file["loss"] for file in found] == approx([row["val_loss"] for row in rows[:NODES]])


def test_scores_that_depend_on_unsaved_state_are_warned_of(box):
    output = box.command("check", "s.toml", "--trust", "--set=task.python=personal.py:annealed")
    assert re.search("will not reproduce their scores.*temperature", output)


# -- resets and departures -------------------------------------------------------------------------


@pytest.mark.matrix(2)
@pytest.mark.parametrize("clock", [[], ["clock.kind=real", "compute.delay=10ms"]])
def test_a_reset_server_leaves_its_last_scored_model(box, clock):
    fault = f"fault=[{{node={SERVER}, kind='restart', at='500ms', duration='50ms'}}]"
    box.train("built_in", "protocol.name=fedavg", "training.rounds=99", fault, *clock, code=5)
    run = caps.load(box.path / "out")
    assert run.summary["mean_test_acc"] is run.summary["mean_model_test_acc"] is None
    # The file must not hold the untrained model of the restarted server.
    saved = rf"{SERVER}\.safetensors has those after step [1-9]"
    assert any(re.search(saved, text) for text in run.summary["warnings"])
    assert [file.name for file in run.folder.glob("*.safetensors")] == [f"{SERVER}.safetensors"]


def test_a_reset_client_is_not_a_result(box):
    box.train("s", *DITTO, "fault=[{node=0, kind='restart', at='145ms', duration='1ms'}]")
    assert "node 0 begins in view" in (box.path / "out/log.txt").read_text()
    check_personal_models(box, nodes=[1, 2])
    assert not (box.path / "out/0.safetensors").exists()


def test_the_default_export_is_not_a_departed_peer(box):
    box.train("built_in", "training.steps=20", "fault=[{node=0, kind='leave', at='30ms'}]")
    run = caps.load(box.path / "out")
    assert run.summary["result"] == {"models": "peers", "nodes": [1, 2], "test_data": "common"}
    assert all(tensor.equal(box.weights(node=1)[name]) for name, tensor in run.state_dict().items())
