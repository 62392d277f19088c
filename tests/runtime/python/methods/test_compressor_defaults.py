"""Trains with each registered compressor at its defaults, in each protocol that offers it.

A run ends near the uncompressed accuracy, or it warns before training and names a setting that
does. The data are 10,000 images of Fashion-MNIST at half the resolution.
"""

import functools
import gzip
import json
import re

import numpy as np
import pandas as pd
import pytest

from fashion_files import official_files
from methods.test_feature_table import (
    FEDERATED,
    SETTINGS,
    compression,
    footnote,
    program,
)

SCENARIO = """
nodes.count = 4
data = { name = "npz", path = "fashion.npz" }
model = { name = "mlp", hidden = [64] }
training.batch_size = 32
evaluation.every = 1000
recording.level = "off"
"""
#: The accuracy that a compressor may cost without a warning.
TOLERANCE = 0.03
OPTIMIZERS = {
    "sgd": "optimizer={name='sgd', lr=0.1}",
    "momentum": "optimizer={name='sgd', lr=0.02, momentum=0.9}",
    "adam": "optimizer={name='adam', lr=0.003}",
}
#: Other groups and directions, for each protocol that has these keys.
VARIANTS = {
    "ring": ({"collective", "consensus_step_size"}, "protocol.collective=ring"),
    "servers": ({"servers", "consensus_step_size"}, "protocol.servers=1"),
    "pulls": ({"compress_pulls"}, "protocol.servers=1"),
}
#: Without these, even the uncompressed run stays below 60 %, or varies by more than the tolerance.
TUNED = {
    ("async_sgd", "momentum"): ["optimizer.lr=0.005"],
    ("ringmaster_asgd", "momentum"): ["optimizer.lr=0.005"],
    ("admm_sgd", "adam"): ["optimizer.lr=0.03"],
    **{("async_diloco", x): ["protocol.outer_lr=0.2"] for x in OPTIMIZERS},
}
CAPS = "protocol.compressor=caps"


def registered_cases():
    for entry in json.loads(program("list", "protocols", "--json"))["components"]:
        name, types = entry["name"], {x["key"]: x["type"] for x in entry["options"]}
        if "compressor" not in types or footnote(name, compression):
            continue
        variants = [f"{name},{x}" for x, (keys, _) in VARIANTS.items() if keys <= types.keys()]
        for protocol in name, *variants:
            for compressor in types["compressor"].removeprefix("one of ").split(", "):
                if compressor not in ("none", "python"):  # the latter has no default class
                    yield from ((protocol, x, compressor) for x in OPTIMIZERS)


def settings_of(protocol, optimizer, compressing):
    """Returns the settings of 300 steps per node."""
    name, _, variant = protocol.partition(",")
    result = [f"protocol.name={name}", *SETTINGS.get(name, ()), OPTIMIZERS[optimizer]]
    result += TUNED.get((name, optimizer), [])
    if name in FEDERATED:
        result += ["training.rounds=30", "protocol.local_steps=10"]
    else:
        result.append("training.steps=300")
    if variant:
        result.append(VARIANTS[variant][1])
    if variant == "pulls" and compressing:
        result.append("protocol.compress_pulls=true")
    return [*result, *(compressing or ["protocol.compressor=none"])]


@pytest.fixture(scope="module")
def box(shared_sandbox):
    files = official_files()

    def read(name, header):
        content = gzip.decompress(files[f"t10k-{name}-ubyte.gz"])
        return np.frombuffer(content, np.uint8, offset=header)

    x = read("images-idx3", 16).reshape(-1, 1, 14, 2, 14, 2).mean((3, 5)).astype(np.uint8)
    y = read("labels-idx1", 8).astype(np.int64)
    arrays = {"x_train": x[:8000], "y_train": y[:8000], "x_test": x[8000:], "y_test": y[8000:]}
    np.savez(shared_sandbox.path / "fashion.npz", **arrays)
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    return shared_sandbox


@functools.cache
def summary(box, protocol, optimizer, *compressing):
    box.train("s", *settings_of(protocol, optimizer, compressing), flags=["--force"])
    return json.loads((box.path / "out/summary.json").read_text())


def remedy(box, protocol, optimizer, *compressing):
    """Returns the setting that the plan's warning names, if there is one."""
    flags = [f"--set={x}" for x in settings_of(protocol, optimizer, compressing)]
    output = box.command("check", "s.toml", *flags)
    found = re.search(r"may lose accuracy.* set (\S+) = (\S+)", output)
    return found and "=".join(found.groups())


def assert_works(box, protocol, optimizer, *compressing):
    dense = summary(box, protocol, optimizer)
    compressed = summary(box, protocol, optimizer, *compressing)
    assert "may lose accuracy" not in str(compressed["warnings"])
    assert dense["mean_test_acc"] > 0.6
    assert compressed["mean_test_acc"] > dense["mean_test_acc"] - TOLERANCE
    assert compressed["bytes_sent"] < 1.02 * dense["bytes_sent"]


@pytest.mark.matrix(103)
@pytest.mark.parametrize("protocol, optimizer, compressor", list(registered_cases()))
def test_the_default_works_or_names_a_setting_that_does(box, protocol, optimizer, compressor):
    setting = f"protocol.compressor={compressor}"
    assert_works(box, protocol, optimizer, remedy(box, protocol, optimizer, setting) or setting)


@pytest.mark.parametrize(
    "protocol, optimizer, most_bytes",
    [
        ("sync_sgd,pulls", "adam", 0.52),
        ("sync_sgd,pulls", "sgd", 0.52),
        ("allreduce_sgd", "momentum", 1.02),
        ("dsgd", "adam", 0.52),
        ("fedavg", "sgd", 0.77),
    ],
)
def test_caps_needs_no_warning(box, protocol, optimizer, most_bytes):
    assert_works(box, protocol, optimizer, CAPS)
    dense = summary(box, protocol, optimizer)["bytes_sent"]
    assert summary(box, protocol, optimizer, CAPS)["bytes_sent"] < most_bytes * dense


def test_caps_warns_if_it_would_test_an_sgd_step_under_adam(box):
    rounded = CAPS, "protocol.round_factor=4"
    assert not remedy(box, "sync_sgd", "momentum", *rounded)
    assert not remedy(box, "dsgd", "adam", *rounded)
    assert remedy(box, "allreduce_sgd", "adam", *rounded)
    assert_works(box, "sync_sgd", "adam", CAPS, remedy(box, "sync_sgd", "adam", *rounded))


@pytest.mark.parametrize(
    "settings",
    [
        [
            "protocol={name='fedavg', local_steps=2, outer='adam', outer_lr=0.01}",
            "training.rounds=20",
        ],
        [
            "protocol={name='fedavg', local_steps=2, clients_per_round=4}",
            "nodes.count=200",
            "training.rounds=50",
        ],
        ["protocol.name=easgd", "training.steps=2000"],
    ],
    ids=["outer Adam", "sampled clients", "elastic pull"],
)
def test_caps_loses_no_updates_that_are_below_its_precision(box, settings):
    def progress(*more):
        small = "model.name=logistic", "optimizer.lr=2e-6", "evaluation.at_start=true"
        box.train("s", *small, *settings, *more, flags=["--force"])
        losses = pd.read_csv(box.path / "out/metrics.csv").test_loss.dropna()
        return losses.iloc[0] - losses.iloc[-1]

    assert progress(CAPS) > 0.7 * progress() > 0
