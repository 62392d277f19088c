"""Held-out samples belong to the dataset, are read as test data is, and exist for any task."""

import json
import re
import shutil
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import caps_runtime as caps

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/parts"
NUMBERED = "task.python=held_out.py:numbered"
PERSONAL = "model.tensors={bias='personal'}"
HOLDOUT = "evaluation={per_client=true, client_holdout=0.3}"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "task.toml").write_text("""
        nodes.count = 3
        task.python = "held_out.py:task"
        training = { steps = 1, batch_size = 1 }
    """)
    (sandbox.path / "table.toml").write_text("""
        nodes.count = 1
        data = { name = "csv", path = "noise.csv", test_fraction = 0.3 }
        model = { name = "mlp", hidden = [64] }
        optimizer = { name = "adam", lr = 0.02 }
        training = { steps = 60, batch_size = 0 }
        evaluation.every = "20 steps"
    """)
    random = np.random.default_rng(0)
    table = pd.DataFrame(random.normal(size=(400, 20))).add_prefix("x")
    table.assign(label=random.integers(2, size=400)).to_csv(sandbox.path / "noise.csv", index=False)
    return sandbox


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def samples_of(mean, count):
    """Decodes the mean loss of `count` samples of the task `numbered`."""
    total = round(mean * count)
    assert total.bit_count() == count
    return {i for i in range(total.bit_length()) if total >> i & 1}


def test_fine_tuning_with_another_seed_is_tested_on_unseen_rows(box):
    """The labels are coin flips, which the first run learns by heart."""
    box.train("table", "data.validation=60", out="first")
    start = "model.init_from=first/0.safetensors"
    box.train("table", "data.validation=60", start, "seed=2", "optimizer.lr=0")
    first, second = summary(box, "first"), summary(box)
    assert second["mean_train_acc"] == 1
    for score in "mean_test_acc", "mean_val_acc":
        assert second[score] == first[score] < 0.7


def test_weights_from_another_split_are_refused(box):
    box.train("table", "data.split_seed=7", "training.steps=1", out="first")
    start = "model.init_from=first/0.safetensors"
    assert "set data.split_seed = 7" in box.train("table", start, code=2)
    box.check("table", start, "data.split_seed=7")
    pd.read_csv(box.path / "noise.csv").iloc[:300].to_csv(box.path / "other.csv", index=False)
    box.check("table", start, "data.path=other.csv")


@pytest.mark.parametrize("change", [lambda x: pd.concat([x, x.tail(5)]), lambda x: x[::-1]])
def test_weights_from_before_a_file_has_changed_are_refused(box, change):
    box.train("table", "training.steps=1", out="first")
    start, file = "model.init_from=first/0.safetensors", box.path / "noise.csv"
    change(pd.read_csv(file)).to_csv(file, index=False)
    assert "trained on other contents of noise.csv" in box.train("table", start, code=2)
    box.check("table", start, "data.split_seed=-1")


def test_the_splits_of_all_runs_in_a_chain_count(box):
    file = box.path / "noise.csv"
    pd.read_csv(file).eval("x0 = x0 + 1").to_csv(box.path / "other.csv", index=False)
    box.train("table", "training.steps=1", out="0")
    for link in 1, 2:
        start = f"model.init_from={link - 1}/0.safetensors"
        box.train("table", start, "training.steps=1", "data.path=other.csv", out=str(link))
    start = "model.init_from=2/0.safetensors"
    box.check("table", start)
    assert "set data.split_seed = 1" in box.train("table", start, "data.split_seed=2", code=2)
    pd.read_csv(file)[::-1].to_csv(file, index=False)
    assert "trained on other contents of noise.csv" in box.train("table", start, code=2)


def test_a_larger_test_set_than_that_of_the_weights_is_refused(box):
    box.train("table", "training.steps=1", out="first")
    start = "model.init_from=first/0.safetensors"
    larger = "data.test_fraction=0.5"
    assert "set data.test_fraction = 0.3" in box.train("table", start, larger, code=2)
    output = box.train("table", start, larger, "data.split_seed=2", code=2)
    assert "set data.split_seed = 1 and data.test_fraction = 0.3" in output
    smaller = "data.test_fraction=0.2"
    box.check("table", start, smaller)
    assert "set data.split_seed = 1" in box.train(
        "table", start, smaller, "data.split_seed=2", code=2
    )


def test_only_the_fraction_decides_the_split_of_a_text(box):
    (box.path / "text.txt").write_text(" ".join(map(str, range(300))))
    (box.path / "text.toml").write_text("""
        nodes.count = 1
        data = { name = "text", path = "text.txt", context_length = 4 }
        model = { name = "gpt", layers = 1, heads = 1, width = 4 }
        training = { steps = 1, batch_size = 2 }
    """)
    box.train("text", out="first")
    start = "model.init_from=first/0.safetensors", "data.split_seed=2"
    box.check("text", *start, "data.test_fraction=0.05")
    output = box.train("text", *start, "data.test_fraction=0.2", code=2)
    assert "; set data.test_fraction = 0.1" in output


@pytest.mark.parametrize(
    ("form", "settings", "refused"),
    [
        ("plain", ["seed=2"], "Task.test"),
        ("wrapped", ["seed=2"], "Task.validation"),
        ("plain", ["seed=2", "data.split_seed=2"], None),
        ("plain", ["seed=2", "data.split_seed=-1"], None),
        ("own_generator", ["seed=2"], None),
        ("own_seed", ["seed=2"], None),
        ("own_seed", ["seed=0"], None),
        ("writes", ["seed=2"], "Task.test"),
        ("writes_own_seed", ["seed=2"], None),
        ("shards", ["seed=2"], None),
    ],
)
def test_a_tasks_own_split_must_not_follow_the_seed(box, form, settings, refused):
    task = f"task={{python='held_out.py:own_split', options.form='{form}'}}"
    output = box.train("task", task, *settings, code=2 if refused else 0)
    assert not refused or f"{refused} comes from a random split" in output


SPLITS = "scikit_learn", "pandas", "python", "derived_seed", "numpy_mask", "folds", "imported"
SPLITS += "sorted", "multinomial", "each_row", "large", "permutation", "torch_mask"
SPLITS += ("noisy_labels",)
HARMLESS = "generated", "synthetic", "shuffled_test", "numpy_seed", "scripted", "scaled", "clients"
HARMLESS += ("python_seed",)


@pytest.mark.parametrize("form", [*SPLITS, *HARMLESS])
def test_other_ways_to_split_must_not_follow_the_seed_either(box, form):
    (box.path / "rows.py").write_text("import torch\nROWS = torch.randperm(60)[:20]")
    task = f"task={{python='held_out.py:other_split', options.form='{form}'}}"
    output = box.train("task", task, "seed=2", code=2 if form in SPLITS else 0)
    assert ("Task.test comes from a random split" in output) == (form in SPLITS)


@pytest.mark.parametrize(("form", "first", "second"), [("writes", 1, 2), ("large", 2, 1)])
def test_weights_are_refused_if_an_unchecked_split_has_changed(box, form, first, second):
    task = "task.python=held_out.py:unchecked_split", f"task.options.form={form}"
    fixed = "task.options.split_seed=5"
    box.train("task", *task, f"seed={first}", out="drawn")
    box.train("task", *task, fixed, f"seed={first}", out="fixed")
    start = "model.init_from=drawn/0.safetensors"
    assert f"set seed = {first}" in box.train("task", *task, start, f"seed={second}", code=2)
    box.check("task", *task, start, f"seed={first}")
    box.check("task", *task, fixed, "model.init_from=fixed/0.safetensors", f"seed={second}")


def test_the_check_of_splits_writes_no_files(box):
    for folder, split_seed in ("checked", 1), ("unchecked", 2):
        task = f"task={{python='held_out.py:cached', options.folder='{folder}'}}"
        box.train("task", task, "seed=2", f"data.split_seed={split_seed}", out=f"{folder}-run")
    checked, unchecked = (
        {x.name for x in (box.path / y).iterdir()} for y in ("checked", "unchecked")
    )
    assert len(checked) == 20 and checked == unchecked


def test_a_run_that_was_stored_without_the_key_keeps_its_split(box):
    box.train("table", "seed=5", "data.split_seed=-1", "training.steps=20")
    file = box.path / "out/scenario.toml"
    file.write_text(file.read_text().replace("split_seed = -1\n", ""))
    (found,) = json.loads(box.command("evaluate", "out/0.safetensors", "--json"))["files"]
    assert found["loss"] == pytest.approx(summary(box)["mean_test_loss"])
    box.command("fork", "out/run.caps", "--at=0", "--set=seed=6", "--out=fork")
    assert "split_seed = 5\n" in (box.path / "fork/scenario.toml").read_text()


def test_the_clients_test_samples_depend_neither_on_the_seed_nor_on_tuning(box):
    def held_out(*settings):
        box.train(
            "task", NUMBERED, HOLDOUT, "evaluation.test_samples=4", *settings, flags=["--force"]
        )
        clients = pd.read_csv(box.path / "out/clients.csv")
        own = list(map(samples_of, clients.test_loss, clients.test_samples))
        return own, samples_of(summary(box)["mean_test_loss"], 4)

    own, common = held_out()
    assert held_out("seed=2", "data.validation=10") == (own, common)
    assert samples_of(summary(box)["mean_val_loss"], 10).isdisjoint(set().union(*own))


@pytest.mark.parametrize("split", ["data.validation=4", "data={folds=2, fold=1}"])
def test_each_node_keeps_its_last_training_sample(box, split):
    box.train("task", NUMBERED, "nodes.count=7", "task.options.sizes=[1,1,1,1,1,1,5]", split)
    found = summary(box)
    assert [node["train_loss"] for node in found["nodes"][:6]] == [2**i for i in range(6)]
    assert found["mean_val_loss"] >= 2**6
    if "validation" in split:
        kept = samples_of(found["nodes"][6]["train_loss"], 1)
        assert samples_of(found["mean_val_loss"], 4) == set(range(6, 11)) - kept


@pytest.mark.parametrize(
    ("settings", "advice"),
    [
        (["task.options.train=augmented", "data.validation=3"], "two reads.*Task.validation"),
        (["task.options.train=one_augmented", "data.folds=2"], "two reads.*Task.validation"),
        (["task.options.train=augmented", HOLDOUT], "two reads.*Task.test"),
        (
            ["task.options.train=one_augmented", "data={validation=3, node_sizes=[12,12,12]}"],
            "two reads.*Task.validation",
        ),
        (["task.options.train=stream", "data.validation=1"], "stream.*Task.validation"),
        (["task.options.validation=common", "data.folds=2"], "all folds would be equal"),
    ],
)
def test_samples_that_cannot_be_held_out_are_refused(box, settings, advice):
    assert re.search(advice, box.train("task", *settings, code=2))


def test_random_numbers_without_an_effect_are_no_augmentation(box):
    box.train("task", "data.validation=3")
    assert summary(box)["mean_val_loss"] == 1


def test_the_tasks_own_set_replaces_the_holdout(box):
    box.train("task", "task.options={train='augmented', validation='common'}", "data.validation=3")
    assert summary(box)["mean_val_loss"] == 3
    (warning,) = summary(box)["warnings"]
    assert "data.validation: has no effect" in warning
    output = box.command("evaluate", "out/0.safetensors", "--split=validation", "--json", "--trust")
    assert json.loads(output)["files"][0]["loss"] == 3


def test_personal_models_are_validated_on_their_nodes_sets(box):
    box.train("task", "task.options={train='stream', validation='own'}", PERSONAL)
    assert [node["val_loss"] for node in summary(box)["nodes"]] == [0, 1, 2]


def test_validation_and_test_episodes_have_other_random_numbers(box):
    box.train("task", "task.python=held_out.py:episodes")
    assert summary(box)["mean_val_loss"] != summary(box)["mean_test_loss"]


def tune(base, **keys):
    definition = {"base": base, "seeds": [1], "tune": {"optimizer.lr": [0.01]}, **keys}
    folder = caps.study(definition, out="study", jobs=1, threads=1, quiet=True).folder
    trials = pd.read_csv(folder / "tuning.csv")
    assert trials.chosen.all() and trials.filter(like="validation").notna().all(axis=None)
    (scenario,) = folder.glob("**/tuning/*/*/scenario.toml")
    return int(re.search(r"\nvalidation = (\d+)", scenario.read_text())[1])


@pytest.mark.parametrize(("name", "length"), [("actors", "rounds"), ("vertical", "steps")])
@pytest.mark.long
def test_a_task_without_whole_training_samples_is_tuned(box, monkeypatch, name, length):
    shutil.copytree(EXAMPLES, box.path / "examples")
    monkeypatch.chdir(box.path)
    assert tune({"include": f"examples/{name}.toml", f"training.{length}": 2}) == 0


@pytest.mark.parametrize(
    ("nodes", "partition", "held_out"),
    [(38, {"kind": "iid"}, 2), (4, {"kind": "shards", "shards_per_node": 10}, 4)],
)
def test_a_partition_that_needs_most_samples_is_tuned(box, monkeypatch, nodes, partition, held_out):
    monkeypatch.chdir(box.path)
    base = {
        "nodes.count": nodes,
        "partition": partition,
        "data": {"name": "synthetic", "train": 40, "test": 8, "height": 2, "width": 2},
        "model.name": "logistic",
        "training.steps": 1,
    }
    assert tune(base) == held_out


def test_parties_with_files_of_their_own_are_tuned(box, monkeypatch):
    monkeypatch.chdir(box.path)
    table = pd.read_csv("noise.csv")
    for node in range(2):
        table.iloc[100 + node : 200 : 2].to_csv(f"party-{node}.csv", index=False)
    table.iloc[:100].to_csv("test.csv", index=False)
    data = {"name": "csv", "path": "test.csv", "node_path": "party-{node}.csv"}
    base = {"nodes.count": 2, "data": data, "model.name": "logistic", "training.steps": 1}
    assert tune(base) == 10
