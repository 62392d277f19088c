"""Checks the properties of the generated scenarios for every pair of features.

A random scenario seldom has two particular features, so this test combines each with each.
"""

import functools
import itertools

import pytest

from conftest import matrix_cases
from generated.campaign import Generator
from generated.declarations import matches
from generated.properties import FILE
from generated.sandbox import CampaignSandbox
from methods.test_feature_table import FEDERATED

BASE = {
    "seed": 7,
    "nodes.count": 3,
    "data": {"name": "synthetic", "train": 96, "test": 12, "height": 4, "width": 4, "classes": 3},
    "model.name": "mlp",
    "model.hidden": [5],
    "model.batch_norm": True,
    "training.batch_size": 8,
    "link.latency": "2ms",
}

#: A protocol of each family.
PROTOCOLS = [
    {"protocol.name": "dsgd"},
    {"protocol.name": "allreduce_sgd"},
    {"protocol.name": "fedavg", "protocol.local_steps": 2},
    {"protocol.name": "async_sgd", "protocol.min_workers": 1},
    {"protocol.name": "diloco", "protocol.local_steps": 3},
    {"protocol.name": "fedbuff", "protocol.local_steps": 2, "protocol.buffer_size": 2},
    {"protocol.name": "ad_psgd"},
    {"protocol.name": "sync_sgd", "protocol.min_workers": 1},
]
PIPELINES = [{"protocol.python": f"pipeline.py:{name}"} for name in ("GPipe", "PipeDream")]

#: Forks, replays, interruptions and processes are missing, because the properties try them.
FEATURES = {
    "compression": {"protocol.compressor": "top_k"},
    "median": {"protocol.aggregation": "median"},
    "overlap": {"communication.mode": "overlap"},
    "personal": {"model.tensors": {"fc2.*": "personal"}},
    "frozen": {"model.tensors": {"fc1.*": "frozen"}},
    "accumulation": {"training.accumulation_steps": 2},
    "warm-up": {"lr_schedule.warmup": 3},
    "duration": {"training.duration": "175ms"},
    "checkpoints": {"checkpoint.every": 1},
    "stopping": {"stopping.patience": 1, "stopping.min_delta": 10.0},
    "validation": {"data": {"validation": 12}},
    "message loss": {"link.message_loss": 0.1},
    "thin links": {"network.uplink": "500kbit/s"},
    "restart": {"fault": [{"kind": "restart", "nodes": [1], "at": "35ms", "duration": "20ms"}]},
    "availability": {"availability.file": "changes.csv"},
    "devices": {"devices.file": "devices.csv"},
    "target": {"target.parameters": 1e4},
    "privacy": {
        "privacy.level": "client",
        "privacy.noise_multiplier": 0.1,
        "model.batch_norm": False,
    },
    "task optimizer": {"task.options": {"optimizer": "adamw"}},
    "changing attribute": {"task.options": {"annealed": True}},
    "parts": {"task.options": {"parts": True}},
}

#: The pairs that none of the protocols accepts.
REFUSED = {
    *((name, "privacy") for name in ("median", "overlap", "personal")),
    *((name, "privacy") for name in ("duration", "restart", "availability")),
    *((name, "parts") for name in ("compression", "median", "personal", "target", "privacy")),
    ("privacy", "changing attribute"),
}


def merge(first, second):
    shared = {key for key in first.keys() & second.keys() if isinstance(first[key], dict)}
    return first | second | {key: first[key] | second[key] for key in shared}


def scenario_of(protocol, pair):
    result = functools.reduce(merge, [BASE, protocol, *(FEATURES[name] for name in pair)])
    result |= {f"data.{key}": value for key, value in result.pop("data").items()}
    if "task.options" in result:
        options = {"batch_norm": result["model.batch_norm"], "dropout": 0.2}
        built_in = "data.* model.name model.hidden model.batch_norm"
        kept = [x for x in result if x == "data.validation" or not matches(x, built_in)]
        result = {key: result[key] for key in kept} | {"task.python": "composed.py:task"}
        result = merge(result, {"task.options": options})
    if "training.duration" in result:
        return result
    is_federated = protocol.get("protocol.name") in FEDERATED
    return result | ({"training.rounds": 4} if is_federated else {"training.epochs": 3})


@pytest.fixture(scope="module")
def generator(tmp_path_factory):
    return Generator(CampaignSandbox(tmp_path_factory.mktemp("pairs")))


PAIRS = list(itertools.combinations(FEATURES, 2))


@pytest.mark.parametrize("pair", matrix_cases(70, PAIRS), ids=" + ".join)
def test_pair(generator, tmp_path, pair):
    """The pairs take turns with the protocols. If one refuses a pair, the next is tried."""
    protocols = PIPELINES if "parts" in pair else PROTOCOLS
    first = PAIRS.index(pair) % len(protocols)
    for protocol in protocols[first:] + protocols[:first]:
        result = generator.check(scenario_of(protocol, pair), {}, tmp_path)
        assert "failed" not in result, (tmp_path / FILE).read_text()
        if result["applied"]:
            break
    assert bool(result["applied"]) == (pair not in REFUSED)
