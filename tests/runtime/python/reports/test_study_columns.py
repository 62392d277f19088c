"""The columns of a study, tuning by them, the digits of its table, and its callbacks."""

import random
from collections import defaultdict
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pytest
from pytest import approx

import caps_runtime as caps
from caps_runtime.studies.columns import RunColumns
from caps_runtime.studies.digits import rounded

BASE = {
    "nodes.count": 2,
    "data": {"name": "synthetic", "train": 40, "test": 20, "height": 4, "width": 4},
    "model.name": "logistic",
    "training": {"batch_size": 10, "epochs": 3},
    "protocol.name": "async_sgd",
    "link.latency": "5ms",
}
PERIODS = {
    "base": {**BASE, "protocol.name": "local_sgd"},
    "tune": {"protocol.local_steps": [1, 3, 2]},
}


@pytest.fixture(autouse=True)
def empty(sandbox, monkeypatch):
    monkeypatch.chdir(sandbox.path)


def study(callbacks=(), **keys):
    return caps.study({"base": BASE, **keys}, jobs=2, threads=1, quiet=True, callbacks=callbacks)


def lowest_loss(run):
    return run.metrics["train_loss"].min()


def test_columns_are_fields_logged_metrics_and_functions():
    columns = {
        "goodput": "goodput",
        "first node": "nodes.0.bytes_sent",
        "delay": "staleness",
        "best loss": lowest_loss,
    }
    results = study(methods={"server": "async_sgd", "ring": "allreduce_sgd"}, secondary=columns)
    server, ring = results.runs.to_dict("records")
    run = caps.load(server["folder"])
    assert server["goodput"] == run.summary["goodput"]
    assert server["nodes.0.bytes_sent"] == run.summary["nodes"][0]["bytes_sent"]
    assert server["best loss"] == lowest_loss(run)
    histograms = run.summary["protocol_metrics"]["2"]["staleness"].values()
    delays = [int(at) for own in histograms for at, n in own.items() for _ in range(int(n))]
    assert server["staleness"] == approx(sum(delays) / len(delays)) and pd.isna(ring["staleness"])
    assert "| goodput (%) | first node (kB) | delay | best loss |" in results.markdown

    # Another column needs no training, and an unknown one is an error.
    with pytest.raises(caps.RunError, match="no run reports 'stalenes'; did you mean 'staleness'"):
        study([pytest.fail], methods={"server": "async_sgd"}, secondary=["stalenes"])


def test_an_entry_counts_the_runs_that_have_a_value():
    def partial(run):
        return 5 if run.folder.name == "seed-1" else float("nan")

    def huge(run):
        return 1e200 if run.folder.name == "seed-1" else 3e200

    results = study(methods={"m": "async_sgd"}, seeds=[1, 2], secondary=[partial, huge])
    assert "(1/2)" in results.markdown
    assert "2.0e+200 ± 1.4e+200" in results.markdown


def test_a_logged_metric_is_the_mean_of_its_last_values():
    Path("protocol.csv").write_text(
        "node,name,of,at,value\n0,a,,0,9\n0,a,,0,1\n1,a,,0,3\n0,NA,7,0,2\n0,NA,8,0,4\n"
        "0,sizes,,2,3\n0,sizes,,6,1\n"
    )
    logged = {"0": {"a": 1, "NA": {"7": 2, "8": 4}, "sizes": {"2": 3, "6": 1}, "n": {"fc.bias": 5}}}
    columns = RunColumns(Path(), {"a": 10, "protocol_metrics": logged}, {})
    names = "a", "protocol_metrics.a", "NA", "sizes", "protocol_metrics.0.n.fc.bias", "b"
    assert list(map(columns.value, names)) == [10, 2, 3, 3, 5, None]


@pytest.mark.parametrize(
    ("tuning", "chosen"),
    [
        ({"metric": "goodput"}, 3),
        ({"metric": lambda run: run.summary["bytes_sent"], "best": "largest"}, 1),
    ],
)
def test_tuning_ranks_by_its_own_column(tuning, chosen):
    with pytest.warns(RuntimeWarning, match="value tried"):
        results = study(**PERIODS, tuning=tuning)
    assert results.chosen["study", ""] == {"protocol.local_steps": chosen}
    assert "Tuned for " in results.markdown


def test_a_tuning_function_gets_no_test_scores():
    tuning = {"metric": lambda run: run.summary["mean_test_acc"], "best": "largest"}
    with pytest.raises(KeyError, match="tuning hides the run's test scores"):
        study(**PERIODS, tuning=tuning)


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        (
            {"secondary": ["godput"]},
            "secondary: the runs report no 'godput'; did you mean 'goodput'",
        ),
        ({"secondary": [lambda run: 1]}, "give each column a heading"),
        ({"secondary": {"seed": lowest_loss}}, "exists already"),
        ({"secondary": {"a": "steps", "b": "steps"}}, "listed twice"),
        ({"tuning": {"metric": "clients.test_acc.p10"}}, "must not depend on the test set"),
        ({"tuning": {"metric": "seconds_to_target"}}, "must not depend on the test set"),
        ({"tuning": {"metric": "steps"}}, 'add best = "smallest"'),
        ({"tuning": {"best": "largest"}}, "requires the key metric"),
        ({"tuning": {"metric": "goodput", "early_stopping": "median"}}, "only at the end of a run"),
    ],
)
def test_a_mistake_is_refused_before_training(keys, problem):
    with pytest.raises(caps.RunError, match=problem):
        study(**PERIODS, **keys)
    assert not Path("runs").exists()


@pytest.mark.filterwarnings("ignore:.*value tried")
def test_callbacks_get_every_row_of_every_trial():
    rows = defaultdict(list)

    def log(row):
        rows[row.trial.folder].append(row)
        return row.trial.candidate is None and row["epoch"] == 2

    # Successive halving interrupts the tuning runs, and resumes one of them.
    results = study([log], **PERIODS, tuning={"early_stopping": "halving"})
    assert len(rows) == 4
    for folder, own in rows.items():
        seen = [(row["node"], row["epoch"]) for row in own]
        saved = caps.load(folder).metrics
        if caps.load(folder).summary["status"] == "interrupted":
            saved = saved[saved["epoch"] == 1]
        assert seen == list(saved[["node", "epoch"]].itertuples(index=False))
    assert caps.load(results.runs["folder"][0]).summary["stopping"]["reason"] == "callback"


@pytest.mark.parametrize(
    ("mean", "deviation", "text"),
    [
        (81.234, 1.414, "81.2 ± 1.4"),
        (81.234, 0.996, "81.2 ± 1.0"),
        (81.234, 0.0312, "81.234 ± 0.031"),
        (81.234, 1e-7, "81.234 ± 0.000"),
        (81.234, 1e-14, "81.23 ± 0.00"),
        (1234.5, 321.0, "1234 ± 321"),
        (1.342e-5, 1.17e-6, "1.34e-05 ± 0.12e-05"),
        (7.04e-7, 2.83e-7, "7.0e-07 ± 2.8e-07"),
        (-7.04e-7, None, "-7.04e-07"),
        (0.0042, None, "0.0042"),
        (0.0, 0.0, "0.00 ± 0.00"),
        (float("inf"), None, "inf"),
    ],
)
def test_the_spread_determines_the_digits(mean, deviation, text):
    assert rounded(mean, deviation, 2) == text


def test_an_entry_is_within_a_twentieth_of_its_spread():
    draw = random.Random(1)
    for _ in range(2000):
        mean = draw.choice([-1, 1]) * 10 ** draw.uniform(-30, 30)
        deviation = abs(mean) * 10 ** draw.uniform(-3, 1)
        shown = [Decimal(text) for text in rounded(mean, deviation, 2).split(" ± ")]
        assert list(map(float, shown)) == approx([mean, deviation], rel=0, abs=deviation / 19)
        assert shown[0].as_tuple().exponent == shown[1].as_tuple().exponent
