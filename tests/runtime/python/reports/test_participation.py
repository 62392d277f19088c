"""What clients.csv, the summary and the report say about each client of a federated run."""

import json

import pandas as pd
import pytest
from pytest import approx

import caps_runtime as caps

#: Each round lasts until its deadline, which client 2 misses. Client 3 is online for the first
#: round and a part of the second.
SCENARIO = """
nodes.count = 4
data = { name = "csv", path = "data", client_id = "user" }
model.name = "logistic"
training = { rounds = 5, batch_size = 0 }
compute.step_time = "100ms"
protocol = { name = "fedavg", local_steps = 5, deadline = "1s" }
devices.file = "devices.csv"
availability.file = "online.csv"
evaluation.per_client = true
"""
SAMPLES = {"ann": 1, "bob": 3, "cy": 2, "dee": 4}
COUNTS = ["sampled", "accepted", "late", "lost"]


@pytest.fixture
def box(sandbox):
    rows = [f"{user},{x},{x % 2}\n" for user, size in SAMPLES.items() for x in range(size)]
    (sandbox.path / "data").mkdir()
    for split in "train", "test":
        (sandbox.path / f"data/{split}.csv").write_text("user,x,y\n" + "".join(rows))
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "devices.csv").write_text("client,speed\n1,2\n2,0.25\n")
    online = "client,start,end\n0,0,inf\n1,0,inf\n2,0,inf\n3,0,1.25\n"
    (sandbox.path / "online.csv").write_text(online)
    return sandbox


def results(box, out="out"):
    summary = json.loads((box.path / out / "summary.json").read_text())
    return pd.read_csv(box.path / out / "clients.csv", index_col="client"), summary


def test_each_request_has_one_outcome(box):
    box.train("s")
    clients, summary = results(box)
    assert clients[COUNTS].values.tolist() == [
        [5, 5, 0, 0],
        [5, 5, 0, 0],
        [5, 0, 5, 0],
        [2, 1, 0, 1],
    ]
    assert clients["weight"].tolist() == approx([1 / 8 + 4 / 4, 3 / 8 + 12 / 4, 0, 4 / 8])
    assert clients["client_id"].tolist() == list(SAMPLES)
    assert clients["steps_per_second"].tolist() == approx([10, 20, 2.5, 10])
    assert clients["online_fraction"].tolist() == approx([1, 1, 1, 0.25], rel=1e-3)
    assert [summary["clients"][key] for key in (*COUNTS, "never_accepted")] == [17, 11, 5, 1, 1]
    assert summary["goodput"] == approx(11 * 5 / (5 * 32.5 + 12.5), rel=1e-3)


def test_the_report_plots_participation(box):
    box.train("s", "report.html=true")
    report = (box.path / "out/report.html").read_text()
    assert "Participation by speed" in report and "Participation by availability" in report


def test_staleness_adds_up_to_that_of_the_server(box):
    protocol = "protocol={name='fedbuff', local_steps=5, buffer_size=1, max_staleness=3}"
    box.train("s", protocol, "training.rounds=30", "evaluation.per_client=false")
    clients, summary = results(box)
    server = summary["protocol_metrics"]["4"]
    assert clients["accepted"].sum() == server["uploads"]
    assert clients["late"].sum() == server["late_clients"] > 0
    total = (clients["accepted"] * clients["mean_staleness"]).sum()
    assert total / server["uploads"] == approx(server["mean_staleness"])


def test_a_resumed_run_has_the_counts_of_an_uninterrupted_one(box):
    box.train("s", "evaluation.every='2 rounds'", out="whole")
    box.train("s", "evaluation.every='2 rounds'", "training.rounds=3")
    box.command("resume", "out", "--set", "training.rounds=5")
    (resumed, summary), (whole, expected) = results(box), results(box, "whole")
    pd.testing.assert_frame_equal(resumed, whole)
    assert summary["goodput"] == approx(expected["goodput"])


def test_the_worst_tenth_follows_the_direction_of_the_metric(tmp_path):
    scenario = {
        "nodes.count": 23,
        "data": {"name": "synthetic", "train": 460, "test": 16, "height": 4, "width": 4},
        "model.name": "logistic",
        "protocol.name": "fedavg",
        "training.rounds": 1,
        "evaluation": {"per_client": True, "client_holdout": 0.5},
    }
    run = caps.run(scenario, out=tmp_path / "out", threads=1, quiet=True)
    clients, scores = pd.read_csv(run.folder / "clients.csv"), run.summary["clients"]
    assert scores["test_loss"]["worst_tenth"] == approx(clients["test_loss"].nlargest(3).mean())
    assert scores["test_acc"]["worst_tenth"] == approx(clients["test_acc"].nsmallest(3).mean())
