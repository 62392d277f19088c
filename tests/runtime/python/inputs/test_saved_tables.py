"""Tables give the clean file's result however they were saved, and users' texts stay texts.

tests/data/tables_test.py does the same for datasets.
"""

import csv
import io
import json
import math
import runpy
from pathlib import Path

import pandas as pd
import pytest

from caps_runtime._csv_text import with_formula_guard, without_formula_guard
from caps_runtime.report.table import Column, Table
from conftest import matrix_cases

saved_forms = runpy.run_path(Path(__file__).parents[3] / "data/saved_forms.py")["saved_forms"]

SCENARIO = """
nodes.count = 2
data = { name = "least_squares", features = 2, rows = 8, test_rows = 2 }
model.name = "least_squares"
compute.step_time = "1s"
communication.timeout = "1h"
training = { rounds = 4, batch_size = 2 }
protocol = { name = "fedavg", local_steps = 2 }
"""
#: The key that names each kind of table, and its columns.
TABLES = {
    "devices": (
        "devices.file",
        {"client": [0, 1], "speed": [0.25, None], "uplink": [None, "0.5kB/s"]},
    ),
    "intervals": (
        "availability.file",
        {"client": [0, 1, 0], "start": [0, 0, 9.5], "end": [3.5, 2.5, math.inf]},
    ),
    "events": (
        "availability.file",
        {"time": [2.5, 2.5, 7.25], "event": ["remove", "remove", "add"], "node": [0, 1, 0]},
    ),
    "matrix": (
        "network.matrix",
        {"from": [0, 0, 1], "to": [1, 2, 2], "latency": ["1s", "0.25s", "1.5s"]},
    ),
}
FORMULAS = ["=2+5", "+49-170-1234", "@ann", "-x", "'=1", "-5", "'quoted", "a=b"]
GUARDED = ["'=2+5", "'+49-170-1234", "'@ann", "'-x", "''=1", "-5", "'quoted", "a=b"]


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


@pytest.mark.parametrize("kind", TABLES)
def test_saved_forms_give_the_clean_result(sandbox, kind):
    key, columns = TABLES[kind]
    (sandbox.path / "s.toml").write_text(SCENARIO)

    def seconds(text=None):
        (sandbox.path / "t.csv").write_text(text or "", newline="")
        sandbox.train("s", *([f"{key}=t.csv"] if text else []), flags=["--force", "--record=off"])
        return summary(sandbox)["virtual_seconds"]

    frame = pd.DataFrame(columns)
    clean = seconds(frame.to_csv(index=False))
    assert clean != seconds()
    # The columns are in another order, ids are real numbers, and one column is not ours.
    messy = frame.astype(dict.fromkeys(frame.select_dtypes(int), float)).iloc[:, ::-1]
    forms = list(saved_forms(messy.assign(remarks="see notes")).items())
    for name, text in matrix_cases(4, forms[list(TABLES).index(kind) :] + forms[:3]):
        assert seconds(text.replace("inf", "Inf")) == clean, name


def test_a_trace_of_times_gives_the_clean_result_or_names_the_cause(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO.replace('step_time = "1s"', 'trace = "t.csv"'))

    def train(text, code=0):
        (sandbox.path / "t.csv").write_text(text, newline="")
        return sandbox.train("s", flags=["--force", "--record=off"], code=code)

    times = pd.Series([0.25, 1.5, 0.125])
    train("0.25\n1.5\n0.125\n")
    clean = summary(sandbox)["virtual_seconds"]
    for text in [
        "\ufeff0.25\r\n1.5\r\n0.125\r\n",
        "0.25,\n1.5,\n0.125,\n",
        "Dauer\n0,25\n1,5\n0,125\n",
        '"","x"\n"1",0.25\n"2",1.5\n"3",0.125\n',
        times.to_csv(),
        times.rename("seconds").to_csv(index=False),
        times.to_csv(sep=";", decimal=","),
    ]:
        train(text)
        assert summary(sandbox)["virtual_seconds"] == clean, text
    assert "header of pandas" in train(times.to_csv(index=False))
    assert "has 2 columns" in train("0,25\n1,5\n", code=2)


@pytest.mark.parametrize(
    ("key", "text", "cause"),
    [
        ("availability.file", "client;start;end\n0;0;7.200\n1;0;900\n", "thousands separator"),
        ("availability.file", "client,start,end,repeat\n0,0,5,9\n1,0,5,9\n", "mean 'period'"),
        ("devices.file", "client,slowdown,uplink\n0,2,1MB/s\n", "mean 'speed'"),
    ],
)
def test_an_ambiguous_table_names_the_cause(sandbox, key, text, cause):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "t.csv").write_text(text)
    assert cause in sandbox.train("s", f"{key}=t.csv", code=2)


def write_visits(sandbox, users, labels):
    rows = [(user, i, label) for user in users for i, label in enumerate(labels)]
    pd.DataFrame(rows, columns=["user", "x", "y"]).to_csv(sandbox.path / "v.csv", index=False)
    (sandbox.path / "s.toml").write_text(f"""
        nodes.count = {len(users)}
        data = {{ name = "csv", path = "v.csv", client_id = "user" }}
        model.name = "logistic"
        protocol.name = "fedavg"
        training = {{ rounds = 2, batch_size = 2 }}
    """)


def test_a_study_that_was_stored_without_the_key_keeps_its_classes(sandbox):
    write_visits(sandbox, ["a", "b"], ["no", "No", "no\xa0", "yes"])
    assert "differ only in case" in sandbox.train("s", code=3)
    (sandbox.path / "study.toml").write_text('base = "s.toml"\nseeds = [1]\nmethods.m = {}\n')
    study = "study", "study.toml", "--out=study"
    sandbox.command(*study, "--set=data.spellings=exact")
    run = sandbox.path / "study/m/seed-1"
    stored = (run / "scenario.toml").read_text().replace('spellings = "exact"\n', "")
    assert "spellings" not in stored
    (run / "scenario.toml").write_text(stored)
    sandbox.command(*study)
    assert (run / "scenario.toml").read_text() == stored
    (found,) = json.loads(sandbox.command("evaluate", run / "2.safetensors", "--json"))["files"]
    assert found["loss"] == pytest.approx(summary(sandbox, run)["mean_test_loss"])


def test_client_ids_are_no_formulas(sandbox):
    write_visits(sandbox, FORMULAS, ["no", "yes"] * 2)
    sandbox.train("s", "evaluation.per_client=true")
    assert sorted(pd.read_csv(sandbox.path / "out/clients.csv").client_id) == sorted(GUARDED)


def test_names_in_tables_stay_text():
    assert list(map(with_formula_guard, FORMULAS)) == GUARDED
    assert list(map(without_formula_guard, GUARDED)) == FORMULAS
    columns = [Column("name", "=name"), Column("gain", "gain", str)]
    table = Table("t", "T", columns, [{"=name": "@a $5 or $6", "gain": -0.5}])
    rows = list(csv.reader(io.StringIO(table.csv())))
    assert rows == [["'=name", "gain"], ["'@a $5 or $6", "-0.5"]]
    assert r"| @a \$5 or \$6 | -0.5 |" in table.markdown()


@pytest.mark.long
def test_names_in_a_study_are_no_formulas(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "study.toml").write_text("""
        base = "s.toml"
        seeds = [1]
        methods."+momentum" = { tune.optimizer.lr = [0.01, 0.02] }
    """)
    sandbox.command("study", "study.toml", "--out=study")
    for name in "table.csv", "tuning.csv":
        assert set(pd.read_csv(sandbox.path / "study" / name).method) == {"'+momentum"}
