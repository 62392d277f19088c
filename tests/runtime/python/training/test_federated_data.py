"""Partitions by client id, and per-client evaluation, compared with pandas and PyTorch."""

import json

import numpy as np
import pandas as pd
import pytest
import torch
from torch.testing import assert_close

SIZES = {"NA": 9, "ann": 30, "bob, jr": 21, "eve": 14}
SERVER = len(SIZES)
SCENARIO = """
nodes.count = 4
model = { name = "logistic", dtype = "float64" }
training = { steps = 6, batch_size = 0 }
protocol = { name = "local_sgd", servers = 1, local_steps = 3 }
optimizer.lr = 0.5
evaluation.per_client = true
[data]
name = "csv"
path = "tables"
client_id = "user"
mean = [0]
std = [1]
"""
PEERS = "protocol={name='dsgd'}"
FEDAVG = ["protocol={name='fedavg', clients_per_round=1}", "training.steps=0", "training.rounds=2"]
FOLDER = "data.node_path=clients", "data.path=tables/test.csv"


def table(seed, sizes):
    random = np.random.default_rng(seed)
    user = random.permutation(np.repeat(list(sizes), list(sizes.values())))
    labels = random.integers(3, size=len(user))
    first, second = (random.normal(size=(len(user), 2)) + np.eye(3)[labels, :2]).T
    return pd.DataFrame({"a": first, "b": second, "y": labels, "user": user})


TRAIN = table(1, SIZES)
# "bob, jr" has no test samples, and "dan" has no training samples.
TEST = table(2, {"NA": 7, "ann": 150, "dan": 5, "eve": 11})


@pytest.fixture
def users(sandbox):
    for name in ["tables", "clients"]:
        (sandbox.path / name).mkdir()
    TRAIN.to_csv(sandbox.path / "tables/train.csv", index=False)
    TEST.to_csv(sandbox.path / "tables/test.csv", index=False)
    for user, rows in TRAIN.groupby("user"):
        rows.drop(columns="user").to_csv(sandbox.path / f"clients/{user}.csv", index=False)
    (sandbox.path / "clients/.hidden").touch()
    (sandbox.path / "users.toml").write_text(SCENARIO)
    return sandbox


def results(sandbox, out="out", index="client_id"):
    file = sandbox.path / out / "clients.csv"
    return pd.read_csv(file, keep_default_na=False, na_values=[""], index_col=index)


def summary(sandbox):
    return json.loads((sandbox.path / "out/summary.json").read_text())


def evaluate(weights, rows):
    bias, weight = (tensor for _, tensor in sorted(weights.items()))
    logits = torch.tensor(rows[["a", "b"]].values).to(weight) @ weight.T + bias
    labels = torch.tensor(rows.y.values)
    return [
        torch.nn.functional.cross_entropy(logits, labels).item(),
        (logits.argmax(1) == labels).double().mean().item(),
    ]


def test_a_column_an_array_and_a_folder_give_the_same_shards(users):
    arrays = {}
    ids = {"NA": 2, "ann": 9, "bob, jr": 10, "eve": 100, "dan": 5}
    for split, rows in [("train", TRAIN), ("test", TEST)]:
        arrays[f"x_{split}"], arrays[f"y_{split}"] = rows[["a", "b"]].values, rows.y.values
        arrays[f"user_{split}"] = rows.user.map(ids).values
    np.savez(users.path / "all.npz", **arrays)
    users.train("users", out="column")
    users.train("users", *FOLDER, out="folder")
    output = users.train("users", "data.name=npz", "data.path=all.npz", "data.client_id=user")
    assert "warning" not in output
    expected = results(users, "column")
    assert expected.train_samples.to_dict() == {**TRAIN.user.value_counts(), "dan": 0}
    assert results(users, "folder").equals(expected)
    assert results(users).equals(expected.rename(ids))
    for out in ["folder", "out"]:
        assert_close(users.weights(out, SERVER), users.weights("column", SERVER), atol=0, rtol=0)


@pytest.mark.parametrize(("settings", "flags"), [([], []), ([], ["--processes=2"]), (FEDAVG, [])])
@pytest.mark.matrix(3)
def test_the_global_model_is_evaluated_on_each_client(users, settings, flags):
    assert "per-client test acc %: mean" in users.train("users", *settings, flags=flags, threads=2)
    found = results(users)
    assert list(found.index) == [*SIZES, "dan"]
    assert found.test_samples.to_dict() == {**TEST.user.value_counts(), "bob, jr": 0}
    for user, rows in TEST.groupby("user"):
        expected = evaluate(users.weights(node=SERVER), rows)
        assert list(found.loc[user, ["test_loss", "test_acc"]]) == pytest.approx(expected)
    clients = summary(users)["clients"]
    assert (clients["count"], clients["evaluated"]) == (5, 4)
    for name, worst in [("test_loss", max), ("test_acc", min)]:
        values = found[name].dropna()
        percentiles = {
            f"p{percent}": np.percentile(values, percent) for percent in [10, 25, 50, 75, 90]
        }
        expected = {"mean": values.mean(), "worst": worst(values), **percentiles}
        expected["worst_tenth"] = worst(values)
        assert clients[name] == pytest.approx(expected)


def test_a_peer_is_evaluated_with_its_own_model(users):
    users.train("users", PEERS, "fault=[{node=0, at='25ms'}]")
    found = results(users)[["test_loss", "test_acc"]].dropna()
    assert list(found.index) == ["ann", "eve"]
    for node, user in [(1, "ann"), (3, "eve")]:
        expected = evaluate(users.weights(node=node), TEST[TEST.user == user])
        assert list(found.loc[user]) == pytest.approx(expected)


@pytest.mark.parametrize("source", [(), FOLDER], ids=["column", "folder"])
@pytest.mark.matrix(2)
def test_a_holdout_and_the_training_samples_make_up_each_shard(users, source):
    """With a tiny learning rate, the training loss is that of the final model."""
    users.train("users", *source, "evaluation.client_holdout=0.3", "optimizer.lr=1e-12")
    found = results(users)
    assert list(found.test_samples) == [3, 9, 6, 4]
    for node, (user, rows) in enumerate(TRAIN.groupby("user")):
        own, train_loss = found.loc[user], summary(users)["nodes"][node]["train_loss"]
        total = own.test_loss * own.test_samples + train_loss * own.train_samples
        assert total / len(rows) == pytest.approx(evaluate(users.weights(node=SERVER), rows)[0])


def test_a_single_table_is_split_within_each_client(users):
    users.train("users", "data.path=tables/train.csv", "data.test_fraction=0.95")
    found = results(users)
    assert list(found.train_samples) == [1, 1, 1, 1]
    assert list(found.test_samples + 1) == list(SIZES.values())


def test_a_task_gives_each_node_its_test_set(users):
    (users.path / "clients/.hidden").unlink()
    (users.path / "task.toml").write_text("""
        nodes.count = 4
        task.python = "clients.py:task"
        evaluation.per_client = true
    """)
    users.train("task")
    for node, (_, rows) in enumerate(TRAIN.groupby("user")):
        found = list(results(users, index="client").loc[node, ["test_loss", "test_acc"]])
        assert found == pytest.approx(evaluate(users.weights(node=node), rows), rel=1e-5)


def test_a_fork_reports_clients_and_refuses_changed_ids(users):
    users.train("users")
    fork = "fork", "out/run.caps", "--at=5"
    users.command(*fork, "--out=fork")
    assert results(users, "fork").equals(results(users))
    TRAIN.assign(user=TRAIN.user.values[::-1]).to_csv(users.path / "tables/train.csv", index=False)
    assert "has changed" in users.command(*fork, "--out=other", code=3)


@pytest.mark.parametrize(
    ("settings", "code", "message"),
    [
        (["nodes.count=3"], 2, "set nodes.count = 4"),
        (["nodes.count=3", *FOLDER], 2, "has 4 entries, but nodes.count is 3"),
        (["data.client_id=who", "data.drop_columns=['user']"], 3, "who"),
        (["data.label=user"], 2, "'user' is also in data.label"),
        (["data.validation=72"], 2, "each node keeps at least one"),
        (["data.client_id=''", "data.drop_columns=['user']"], 2, "test set has no client ids"),
        (["evaluation.per_client=false", "evaluation.client_holdout=0.1"], 2, "it requires"),
        (
            [
                "data.node_path=elsewhere/{node}.csv",
                "data.node_sizes=[5, 5, 5, 5]",
                "evaluation.client_holdout=0.2",
            ],
            3,
            "is not on this host",
        ),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_settings_are_refused(users, settings, code, message):
    assert message in users.train("users", *settings, code=code)


def test_a_missing_id_is_refused(users):
    TRAIN.assign(user=["", *TRAIN.user[1:]]).to_csv(users.path / "tables/train.csv", index=False)
    assert "train.csv:2: user: missing client id" in users.train("users", code=3)
