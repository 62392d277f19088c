"""Two datasets that differ in one row give the same results, if the noised values are equal.

A simulation draws the same noise for both. With a clipping norm of 1e25, that noise is so large
that no bit of a gradient survives the addition, and a learning rate of 1e-26 scales it back.
"""

import contextlib
import csv
import json
import os
import re
import sqlite3

import pytest

TABLE = "age,illness,y\n" + "30,flu,0\n50,cold,1\n" * 3
MARK = "RARE_ILLNESS"
ROWS = "40,flu,0\n", f"977,{MARK},1\n"
COMMON = """
nodes.count = 2
training = { rounds = 3, batch_size = 4 }
protocol.name = "fedavg"
checkpoint.every = 1
recording.snapshot_every = 1
"""
TABLES = """
model = { name = "logistic", dtype = "float64" }
[data]
name = "csv"
path = "test.csv"
node_path = "train-{node}.csv"
categorical = ["illness"]
"""
TASK = """
import pandas, torch
import caps_runtime as caps

def read(name):
    table = pandas.read_csv(name)
    ages = torch.tensor(table[["age"]].values / 50)
    return torch.utils.data.TensorDataset(ages, torch.tensor(table.y))

def loss(model, batch):
    return torch.nn.functional.cross_entropy(model(batch[0]), batch[1]), {"oldest": batch[0].max()}

def task():
    model = torch.nn.Linear(1, 2).double()
    return caps.Task(model, lambda node: read(f"train-{node}.csv"), read("test.csv"), loss=loss)
"""
NOISE = ["privacy.noise_multiplier=1", "privacy.clip_norm=1e25"]
SAMPLE = [*NOISE, "privacy.level=sample", "optimizer.lr=1e-26", "recording.level=payloads"]
# The real clock forces this recording level.
SERVER = [*NOISE, "privacy.level=client", "protocol.outer_lr=1e-26", "recording.level=metrics"]
CLIENTS = [*SERVER, "privacy.noise_at=clients"]
#: A protocol of tests/plugins/test_federated.cpp that puts the marked row into a metric and a
#: warning, and in its fourth round into an error.
LEAKING = [f"plugins.load=['{os.environ['CAPS_TEST_FEDERATED']}']", "protocol.name=leaking"]
PEERS = ["protocol.name=dsgd", "training={epochs=3, batch_size=4}"]
#: Keys and columns that measure this machine, and differ between any two runs.
MEASURED = re.compile("wall|memory|rss|per_second|^startup_seconds$|^started$")


def without_measurements(pairs):
    return {key: value for key, value in pairs if not MEASURED.search(key)}


def content(file):
    """Returns the content of a result file, without the parts that differ between any two runs."""
    if file.name == "summary.json":
        summary = json.loads(file.read_text(), object_pairs_hook=without_measurements)
        del summary["recording"]["bytes"]  # includes the seals below
        return summary
    if file.suffix == ".csv":
        rows = csv.DictReader(file.read_text().splitlines())
        return [without_measurements(row.items()) for row in rows]
    if file.name == "log.txt":
        return re.sub(r"(?m)^\S+ \S+", "", file.read_text())
    if file.suffix != ".caps":
        return file.read_bytes()
    with contextlib.closing(sqlite3.connect(file)) as recording:
        result = {}
        for (table,) in recording.execute("SELECT name FROM sqlite_master WHERE type = 'table'"):
            rows = recording.execute(f"SELECT * FROM {table}")
            columns = [column[0] for column in rows.description]
            result[table] = [without_measurements(zip(columns, row)) for row in rows]
        del result["seal"]  # checksums of the other tables, taken at wall-clock intervals
        result["meta"] = without_measurements(row.values() for row in result["meta"])
        return result


def results(sandbox, scenario, settings, code=0):
    """Returns the content of all result files for each dataset, and the last output."""
    (sandbox.path / "s.toml").write_text(COMMON + scenario)
    (sandbox.path / "ages.py").write_text(TASK)
    if scenario == TABLES:
        sandbox.environment["CAPS_PYTHON"] = "false"  # the accountant is slow to import
    (sandbox.path / "test.csv").write_text(TABLE)
    (sandbox.path / "train-1.csv").write_text(TABLE + "60,cold,1\n")
    both, out = [], sandbox.path / "out"
    for row in ROWS:
        (sandbox.path / "train-0.csv").write_text(TABLE + row)
        output = sandbox.train("s", *settings, flags=["--force", "--quiet"], code=code)
        both.append(
            {str(file.relative_to(out)): content(file) for file in out.rglob("*") if file.is_file()}
        )
    return *both, output


@pytest.mark.parametrize(
    ("settings", "code"),
    [
        ([*SAMPLE, *LEAKING], 0),
        ([*SAMPLE, *LEAKING, "training.rounds=5"], 1),
        ([*SAMPLE, *PEERS], 0),
        ([*SAMPLE, *PEERS, "protocol.name=async_sgd"], 0),
        (SERVER, 0),
        (CLIENTS, 0),
    ],
)
def test_no_result_depends_on_the_row(sandbox, settings, code):
    plain, marked, output = results(sandbox, TABLES, settings, code)
    assert {"summary.json", "metrics.csv", "log.txt", "run.caps"} <= plain.keys()
    assert plain == marked
    # The owner of the data is still told: by the protocol, or by a note of `check`.
    if "protocol.name=leaking" not in settings:
        output = sandbox.command("check", "s.toml", *(f"--set={text}" for text in settings))
    assert MARK in output


def test_no_result_has_the_training_metrics_of_a_task(sandbox):
    plain, marked, _ = results(sandbox, 'task.python = "ages.py:task"', SERVER)
    assert "test_oldest" in plain["metrics.csv"][0]
    assert plain == marked


def test_without_privacy_the_row_reaches_the_results(sandbox):
    """The control: shows that the comparison of the other tests does detect a leak."""
    plain, marked, _ = results(sandbox, TABLES, [*LEAKING, "optimizer.lr=1e-26"])
    for name in "summary.json", "metrics.csv", "protocol.csv", "log.txt", "run.caps":
        assert plain[name] != marked[name]
    assert f"a rare row: 977,{MARK},1" in marked["summary.json"]["warnings"]
