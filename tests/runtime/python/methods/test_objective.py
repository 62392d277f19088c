"""Every protocol reaches the objective that it declares, unless it is refused or has a known bias.

Protocols, their enumerated options and their objectives come from the registry. Node i has the
least-squares loss |b - e_i|^2 of a vector b, where e_i is the i-th unit vector. The minimizer of
sum_i p_i |b - e_i|^2 is p, so the trained b shows the weight that each node really had. The node's
features are e_i too, so the running mean of a batch normalization shows the same for buffers.
"""

import json
import os
import random
import re
import shutil
import subprocess
from pathlib import Path

import numpy as np
import pytest
from safetensors.numpy import load_file

RULES = Path(__file__).parents[4] / "runtime/docs/reference/protocol_rules.md"
BIAS = "biased objective"
SHARDS = np.array([4, 12, 8, 4, 16])
NODES = len(SHARDS)
#: The permitted error in a node's weight, which is 0.2 on average. Uniform weights and weights by
#: samples differ by up to 0.16.
TOLERANCE = 0.02

SCENARIO = f"""
nodes.count = {NODES}
data = {{ name = "csv", path = "units", client_id = "client", mean = [0], std = [1] }}
training = {{ batch_size = 0, loss = "mse" }}
recording.level = "off"
[model]
name = "mlp"
hidden = [8]
batch_norm = true
dtype = "float64"
tensors = {{ "*.weight" = "frozen", "*1.bias" = "frozen" }}
"""

#: Settings without which a protocol is refused, or too slow for 160 steps on five parameters.
SETTINGS = {
    "admm_isvr": {"communication.kind": "every_step", "protocol.piw": 0.5, "optimizer.lr": 0.3},
    "pdmm_isvr": {"protocol.piw": 0.5, "optimizer.lr": 0.3},
    "admm_sgd": {"communication.kind": "every_step", "protocol.mu": 10, "optimizer.lr": 0.3},
    "pdmm_sgd": {"protocol.mu": 10, "optimizer.lr": 0.3},
    "c_admm": {"protocol.mu": 5, "protocol.rho": 0.5, "optimizer.lr": None},
    "choco_sgd": {"protocol.ratio": 0.5},
    "d_squared": {"topology.lazy": True},
    "fedbuff": {"protocol.buffer_size": NODES},
    "gossip_sgd": {"optimizer.lr": 0.3},
    "noloco": {"communication.kind": "random_matching"},
    "sparta": {"protocol.ratio": 0.5},
}


def program(*arguments):
    return subprocess.check_output([os.environ["CAPS_RUNTIME"], *arguments], text=True)


def registry(kind):
    listed = json.loads(program("list", kind, "--json"))["components"]
    return {
        entry["name"]: {option["key"]: option for option in entry["options"]} for entry in listed
    }


#: Those with the key `script` run a user's program.
PROTOCOLS = {name: keys for name, keys in registry("protocols").items() if "script" not in keys}
SCHEDULES = registry("communication")
TABLE = program("document", "objectives")
#: The cells "nodes" and "objective" of each protocol.
DECLARED = {
    name: row.split(" | ")[1:3]
    for row in TABLE.splitlines()
    for name in re.findall(r"`(\w+)`", row.split(" | ")[0])
}


def random_graph(seed, directed=False):
    """A tree with a hub, or a directed cycle with chords from one node."""
    stream = random.Random(seed)
    hub, *others = order = stream.sample(range(NODES), NODES)
    if directed:
        edges = [
            *zip(order, [*others, hub]),
            *((hub, node) for node in stream.sample(others[1:], 2)),
        ]
    else:
        edges = [*((hub, node) for node in others[:-1]), (stream.choice(order[:-1]), others[-1])]
        edges += [others[:2]] * stream.randrange(2)
    ends = [node for edge in edges for node in edge]
    return {"topology.kind": "edges", "topology.edges": ends, "topology.directed": directed}


def option_values(protocol):
    """Yields each other value of each enumerated option. Compressors have their own test."""
    for key, option in PROTOCOLS[protocol].items():
        values = [False, True] if option["type"] == "boolean" else []
        if option["type"].startswith("one of ") and key != "compressor":
            values = option["type"].removeprefix("one of ").split(", ")
        for value in values:
            if value != json.loads(option["default"]):
                yield {f"protocol.{key}": value}


STRAGGLER = {"node": [{"id": 1, "slowdown": 3}]}
CRASH = {"fault": [{"node": 1, "at": "45ms"}]}
ELASTIC = {"membership.elastic": True}
RING = {"topology.kind": "ring"}


def conditions(protocol):
    """Yields the settings outside of [protocol] that may change the weights of the nodes."""
    yield STRAGGLER
    if DECLARED[protocol][0] != "peers":
        yield CRASH | ELASTIC
        yield {"training.batch_size": 8}
        return
    yield {"topology.mixing": "uniform"}
    yield {"topology.mixing": "fastest"}
    yield {"topology.directed": True}
    yield {"topology.directed": True, "topology.mixing": "uniform"}
    yield RING
    yield RING | CRASH | ELASTIC
    yield RING | CRASH | {"communication.timeout": "50ms"}
    yield RING | {"fault": [{"node": 1, "at": "45ms", "kind": "join"}]}
    for mode in "async", "overlap":
        yield {"communication.mode": mode}
        yield {"communication.mode": mode} | STRAGGLER
    graphs = {"one_peer_exponential": "exponential", "moshpit": "full", "base_k": "base_k"}
    for kind, keys in SCHEDULES.items():
        if kind != "every_step":
            steps = {"communication.steps": 2} if "steps" in keys else {}
            graph = {"topology.kind": graphs[kind]} if kind in graphs else {}
            yield {"communication.kind": kind} | steps | graph


def cases():
    """Yields each protocol with each of its conditions and option values.

    An option that is specific to a peer protocol is also combined with every condition.
    """
    shared = {f"protocol.{key}" for name in ("diloco", "choco_sgd") for key in PROTOCOLS[name]}
    for protocol, (nodes, _) in DECLARED.items():
        found = list(conditions(protocol))
        for option in option_values(protocol):
            found.append(option)
            if nodes == "peers" and not option.keys() & shared:
                found += [option | condition for condition in conditions(protocol)]
        if nodes == "peers" and "servers" in PROTOCOLS[protocol]:
            found += [
                {"protocol.servers": 1, "protocol.weighting": weighting}
                for weighting in ("samples", "uniform")
            ]
        yield from ((protocol, case) for case in found)


def to_toml(value):
    return json.dumps(value, separators=(",", "="))


def complete(protocol, case):
    """Returns all settings of a case."""
    nodes = DECLARED[protocol][0]
    result = {"protocol.name": protocol, "optimizer.lr": 0.15}
    # Old messages and large groups damp each step.
    is_damped = "communication.kind" in case and (
        protocol == "gossip_sgd" or "moshpit" in case.values()
    )
    # Workers that share the steps see the schedule at slightly different positions. Its effect
    # adds to the oscillation of the outer momentum, and both fade with the run's length.
    is_damped |= protocol == "async_diloco" and "protocol.shared_steps" in case
    steps = 480 if is_damped else 160
    if nodes == "clients":
        result |= {"training.rounds": 100, "evaluation.every": 100}
    else:
        result |= {"training.steps": steps, "evaluation.every": f"{steps} steps"}
        if "local_steps" in PROTOCOLS[protocol]:
            result["protocol.local_steps"] = 2
    if nodes == "workers":  # at a constant rate, the latest gradient counts the most
        result |= {"lr_schedule.kind": "cosine", "lr_schedule.length": steps}
    if nodes == "peers" and not case.keys() & {
        "topology.kind",
        "protocol.collective",
        "protocol.servers",
    }:
        result |= random_graph(f"{protocol} {case}", "topology.directed" in case)
    if case.get("protocol.outer") in ("adam", "adamw"):
        result |= {
            "protocol.outer_lr": 0.02,
            "protocol.outer_eps": 0.01,
            "protocol.outer_beta1": 0.5,
        }
    if case.get("protocol.outer") == "delayed_nesterov":
        result |= {"protocol.outer_momentum": 0.5}
    if protocol == "async_diloco" and case.get("protocol.outer") == "sgd":
        result |= {"protocol.outer_momentum": 0.2}  # stale updates make 0.9 oscillate
    if case.get("protocol.outer") == "lars":
        result |= {"protocol.outer_lr": 5}
    result |= SETTINGS.get(protocol, {}) | case
    return {key: value for key, value in result.items() if value is not None}


def declared_weights(protocol, case):
    objective = DECLARED[protocol][1]
    weighting = case.get("protocol.weighting", objective)
    weights = np.ones(NODES) if weighting.startswith("uniform") else SHARDS.astype(float)
    if "local steps" in objective and "training.batch_size" in case:
        weights *= np.ceil(SHARDS / case["training.batch_size"])
    if case.get("fault") == CRASH["fault"]:
        weights[1] = 0
    return weights / weights.sum()


class Experiment:
    """Runs a case, and measures the largest error of a node's weight in the mean model."""

    def __init__(self, sandbox, protocol, case):
        (sandbox.path / "units").mkdir(exist_ok=True)
        shutil.rmtree(sandbox.path / "out", ignore_errors=True)
        rows = [",".join(["client", *(f"x{i}" for i in range(NODES)), "label"])]
        for i, unit in enumerate(np.eye(NODES)):
            rows += [",".join(map(str, [i, *unit, i]))] * SHARDS[i]
        for split in "train", "test":
            (sandbox.path / f"units/{split}.csv").write_text("\n".join(rows))
        (sandbox.path / "units.toml").write_text(SCENARIO)
        settings = [
            f"--set={key}={to_toml(value)}" for key, value in complete(protocol, case).items()
        ]
        code, self.output = sandbox.execute(
            "--scenario=units.toml", "--out=out", "--threads=1", *settings
        )
        self.is_refused, self.warns = code == 2, BIAS in self.output
        if self.is_refused:
            return
        self.notes = "\n".join(
            json.loads(sandbox.command("check", "units.toml", "--json", *settings))["notes"]
        )
        if "diverged" in self.output:
            self.error = self.buffer_error = np.inf
            return
        assert code == 0, self.output
        models = [load_file(file) for file in sandbox.path.glob("out/[0-9]*.safetensors")]
        mean = {key: np.mean([model[key] for model in models], axis=0) for key in models[0]}
        # The running mean is that of the frozen first layer's output. Inverting the layer gives the
        # mean of the features, which is the weight of each node.
        features = np.linalg.pinv(mean["fc1.weight"]) @ (
            mean["bn1.running_mean"] - mean["fc1.bias"]
        )
        expected = declared_weights(protocol, case)
        self.error = abs(mean["fc2.bias"] - expected).max()
        self.buffer_error = abs(features - expected).max()
        self.spread = max(abs(model["fc2.bias"] - mean["fc2.bias"]).max() for model in models)


def has_known_bias(protocol, case, notes):
    """Whether the case meets the condition of a note, or a cause under "Biased runs" in RULES."""
    is_regular = case.get("topology.kind") == "ring" and "fault" not in case
    are_equally_fast = not case.keys() & {"node", "fault", "communication.mode"}
    return (
        (f"{BIAS} on a graph that is not regular" in notes and not is_regular)
        or (f"{BIAS} if the nodes differ in speed" in notes and not are_equally_fast)
        or f"{BIAS} on non-IID data" in notes
        or case.get("protocol.aggregation", "mean") != "mean"
        or (protocol == "async_diloco" and case.get("protocol.outer") == "lars")
        or (protocol == "hierarchical_fedavg" and "fault" in case)
    )


def has_biased_buffers(protocol, case):
    """Whether RULES lists the case under "Averaged buffers"."""
    if "admm" in protocol or "pdmm" in protocol:
        return bool(case.keys() & {"communication.mode", "topology.mixing"})
    return (
        (protocol == "push_sum" and "topology.directed" in case)
        or (protocol == "scaffold" and "training.batch_size" in case)
        or (protocol == "allreduce_sgd" and case.get("protocol.weighting") == "count")
    )


def check(sandbox, protocol, case):
    """Checks the objective. The defaults must not be refused, and a warning needs a real bias."""
    experiment = Experiment(sandbox, protocol, case)
    if experiment.is_refused:
        assert case, experiment.output
        assert "unknown key" not in experiment.output  # a renamed key would disable its cases
    elif experiment.warns:
        assert case, experiment.output
        assert experiment.error > TOLERANCE / 10, experiment.output
    elif not has_known_bias(protocol, case, experiment.notes):
        assert experiment.error < TOLERANCE
        assert experiment.buffer_error < TOLERANCE or has_biased_buffers(protocol, case)
        assert experiment.spread < 0.6  # without communication, it is 0.8


def test_every_protocol_is_in_the_published_table():
    assert DECLARED.keys() == PROTOCOLS.keys()
    assert f"<!-- caps_runtime document objectives -->\n{TABLE}<!-- end -->" in RULES.read_text()


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_defaults(sandbox, protocol):
    check(sandbox, protocol, {})


@pytest.mark.matrix(29)
@pytest.mark.parametrize(("protocol", "case"), list(cases()), ids=to_toml)
def test_options_and_conditions(sandbox, protocol, case):
    check(sandbox, protocol, case)


@pytest.mark.parametrize(
    ("protocol", "case", "remedy"),
    [
        (
            "pdmm_sgd",
            {"protocol.degree": "own"} | RING | CRASH | ELASTIC,
            {"protocol.degree": "mean"},
        ),
        ("admm_isvr", {"protocol.degree": "own"}, {"protocol.use_gcoef": True}),
        ("dsgd", {"protocol.mix": "last"}, {"topology.mixing": "uniform"}),
        ("push_sum", {"protocol.step_on": "ratio"}, RING),
        ("fedbuff", {}, {"protocol.staleness_exponent": 0}),
    ],
    ids=to_toml,
)
def test_a_remedy_removes_the_noted_bias(sandbox, protocol, case, remedy):
    biased = Experiment(sandbox, protocol, case)
    assert BIAS in biased.notes
    assert not biased.warns
    assert biased.error > TOLERANCE
    repaired = Experiment(sandbox, protocol, case | remedy)
    assert max(repaired.error, repaired.buffer_error) < TOLERANCE


def test_mixing_weights_that_favor_nodes_get_a_warning(sandbox):
    biased = Experiment(sandbox, "dsgd", {"topology.mixing": "uniform"})
    assert biased.warns
    assert biased.error > TOLERANCE
    assert not Experiment(sandbox, "dsgd", {"topology.mixing": "uniform"} | RING).warns


def test_only_check_mentions_the_bias_toward_fast_nodes(sandbox):
    experiment = Experiment(sandbox, "async_sgd", STRAGGLER)
    assert "differ in speed" in experiment.notes
    assert BIAS not in experiment.output
    assert "differ in speed" not in Experiment(sandbox, "sync_sgd", STRAGGLER).notes
