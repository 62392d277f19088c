"""Runs every built-in protocol with every cross-cutting feature.

A pair works, or is refused for a reason given in `REFUSALS`. To regenerate the published table,
run `python -m methods.test_feature_table` in the parent directory, with CAPS_RUNTIME set.
"""

import json
import os
import shutil
import subprocess
from pathlib import Path

import numpy as np
import pytest
from safetensors.numpy import load_file

TABLE = Path(__file__).parents[4] / "runtime/docs/reference/features.md"

#: Settings that a protocol needs on six nodes, and variants that use another group.
SETTINGS = {
    "d_squared": ["topology.lazy=true"],
    "admm_isvr": ["communication.kind='round'", "communication.steps=4"],
    "pdmm_isvr": ["communication.kind='round'", "communication.steps=4"],
    "dsgd": ["protocol.mix='fresh'"],
    "fedbuff": ["protocol.buffer_size=3"],
    "streaming_diloco": ["protocol.fragments=2"],
    "noloco": ["topology.kind='full'", "communication.kind='random_matching'"],
    "diloco, ring": ["protocol.collective='ring'"],
    "diloco, servers": ["protocol.servers=2"],
}

FEDERATED = {"fedavg", "fedprox", "scaffold", "fedbuff", "hierarchical_fedavg"}

#: With lost messages, these end with the weights of the lossless run.
LOSSLESS = {
    *(FEDERATED - {"fedbuff"}),
    *("sync_sgd", "allreduce_sgd", "diloco, ring", "diloco, servers", "streaming_diloco"),
    *("demo", "sparseloco", "noloco"),
}


def program(*arguments):
    return subprocess.check_output([os.environ["CAPS_RUNTIME"], *arguments], text=True)


#: These run a user's program; see test_launch.py.
PROGRAMS = {"flower", "torch_distributed"}


def protocols():
    listed = json.loads(program("list", "protocols", "--json"))["components"]
    return sorted({*(entry["name"] for entry in listed), *SETTINGS} - PROGRAMS)


class Experiment:
    """Trains one protocol for 40 steps or 4 rounds."""

    def __init__(self, sandbox, protocol):
        self.sandbox, self.protocol = sandbox, protocol

    def train(self, *settings, out="out", length=4, **options):
        name = self.protocol.partition(",")[0]
        duration = f"rounds={length}" if name in FEDERATED else f"steps={10 * length}"
        self.sandbox.train(
            "tiny",
            "nodes.count=6",
            f"training={{batch_size=20, {duration}}}",
            f"protocol.name='{name}'",
            *SETTINGS.get(self.protocol, ()),
            *settings,
            out=out,
            **options,
        )
        return self.weights(out)

    def weights(self, out):
        files = sorted((self.sandbox.path / out).glob("*.safetensors"))
        result = {
            (file.name, key): tensor for file in files for key, tensor in load_file(file).items()
        }
        assert all(np.isfinite(tensor).all() for tensor in result.values())
        return result

    def bytes_sent(self, out):
        last = {row["node"]: int(row["bytes_sent"]) for row in self.sandbox.metrics(out)}
        return sum(last.values())


def are_equal(first, second):
    return (
        bool(first)
        and first.keys() == second.keys()
        and all(np.array_equal(first[key], second[key]) for key in first)
    )


def compression(experiment, **options):
    large = ["model.hidden=[64]"]
    if experiment.protocol == "noloco":  # the first message to each partner is not compressed
        large.append("protocol.local_steps=2")
    if experiment.train(*large, "protocol.compressor='top_k'", "protocol.ratio=0.05", **options):
        experiment.train(*large, "protocol.compressor='none'", out="plain")
        assert experiment.bytes_sent("out") < 0.9 * experiment.bytes_sent("plain")


def robust_aggregation(experiment, **options):
    if robust := experiment.train("protocol.aggregation='median'", **options):
        assert not are_equal(robust, experiment.train(out="plain"))


def buffers(experiment):
    weights = experiment.train("model.batch_norm=true")
    means = [tensor for (_, key), tensor in weights.items() if "running_mean" in key]
    assert means
    assert all(abs(mean).sum() > 0 for mean in means)


def personal_layers(experiment):
    """Each node trains and saves a head of its own, and sends less."""
    model = "model={name='mlp', hidden=[6], batch_norm=true}"
    weights = experiment.train(model, "model.tensors={'fc2.*'='personal', 'role:norm*'='personal'}")
    for name in "fc2.weight", "bn1.weight", "bn1.running_mean":
        assert len({weights[f"{node}.safetensors", name].tobytes() for node in range(6)}) == 6
    experiment.train(model, out="plain")
    assert experiment.bytes_sent("out") < experiment.bytes_sent("plain")


def message_loss(experiment):
    lossy = experiment.train("link.message_loss=0.1")
    assert lossy
    if experiment.protocol in LOSSLESS:
        assert are_equal(lossy, experiment.train(out="plain"))


def restart(experiment):
    minimum = ["protocol.min_workers=1"] if "min_workers" in options_of(experiment.protocol) else []
    assert experiment.train(
        "fault=[{kind='restart', node=1, at='55ms', duration='40ms'}]", *minimum
    )
    experiment.sandbox.command("replay", "out/run.caps", "--verify")


def fork(experiment):
    whole = experiment.train("recording.snapshot_every=1")
    experiment.sandbox.command("fork", "out/run.caps", "--at=60", "--out=fork")
    assert are_equal(experiment.weights("fork"), whole)


def processes(experiment):
    assert experiment.train(flags=["--processes=2"])
    experiment.sandbox.command("replay", "out/run.caps", "--verify")


# Each function trains with one feature, and checks its effect. If a protocol refuses the feature,
# `test_pair` passes `code=2`; the run then has no weights, and the check is skipped.
FEATURES = [
    compression,
    robust_aggregation,
    buffers,
    personal_layers,
    message_loss,
    restart,
    fork,
    processes,
]


#: The reason, the feature, and the protocols that refuse it.
REFUSALS = [
    (
        "A sum over all nodes must stay exact, or the method converges to another point.",
        compression,
        "c_admm d_squared exact_diffusion gradient_tracking push_sum scaffold",
    ),
    ("The method is itself a compression scheme.", compression, "demo sparseloco sparta"),
    (
        "An update combines only two vectors, but a median needs three.",
        robust_aggregation,
        "ad_psgd async_diloco async_sgd easgd gossip_sgd noloco ringmaster_asgd",
    ),
    (
        "The update depends on exact linear combinations of the messages.",
        robust_aggregation,
        "admm_isvr admm_sgd c_admm choco_sgd d_squared exact_diffusion gradient_tracking "
        "pdmm_isvr pdmm_sgd push_sum scaffold",
    ),
]


EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/parts"
SAMPLE_PRIVACY = "privacy={level='sample', noise_multiplier=1.0}"

#: What a task may declare, and the options of `changed` in tasks/parts/variants.py for only that.
DECLARATIONS = {
    "`Task.parts`": {"train": "stages.clusters(64, 1)"},
    "nodes without data": {"parts": "None"},
    "`Task.aligned`": {"parts": "None", "train": "stages.clusters(64, 1)", "aligned": "True"},
}

#: A feature, its setting, and the indices of the `DECLARATIONS` that refuse it.
TASK_FEATURES = [
    ("built-in protocols and presets", "protocol={name='dsgd'}", {0, 1, 2}),
    ("servers or clients", "protocol.python=parts/variants.py:ServerHead", {0}),
    ("`[privacy]`", SAMPLE_PRIVACY, {0, 1, 2}),
    ("`[target]`", "target={parameters=1000000}", {0, 1, 2}),
    ("personal or local tensors", "model.tensors={'3.*'='personal'}", {0}),
    ("frozen tensors", "model.tensors={'3.*'='frozen'}", set()),
    ("elastic membership", "membership.elastic=true", set()),
    ("redistributed samples", "membership={elastic=true, data='redistribute'}", {1, 2}),
    ("`evaluation.client_holdout`", "evaluation={per_client=true, client_holdout=0.2}", {0, 1, 2}),
    ("`evaluation.rounds`", "evaluation.rounds=1", {0}),
    ("`data.validation`", "data.validation=16", set()),
]

TASK_TEXT = """## Models in parts

Most features assume that each node trains the whole model on data of its own. This table shows
which of them a task can use if it [departs from that](../how_to/parts.md). "No" means
that the scenario is refused. `Task.parts` also refuses `evaluation.per_client`, and elastic
membership on a ring. `Task.aligned` with a dataset per node refuses `data.validation` and
`data.folds`, because no node has whole rows; pass `Task.validation` instead.
Aligned nodes may pause, but not join or return.
"""


#: security/test_client_independence.py and extensions/test_capabilities.py test these.
PRIVACY_TEXT = """## Client-level privacy

If the server adds the noise, one client must not
[change what the others contribute](../how_to/privacy.md#noise-at-the-server). "No" means that the
scenario is refused, or that the run ends with an error when the protocol tries it.

| feature | noise at the server | noise at the clients |
|---|---|---|
| `protocol.deadline`, or a deadline, timer or `cancel` in a protocol | no | yes |
| `[availability]` | no | yes |
| `[[fault]]`, except for nodes that are Byzantine from the start | no | yes |
| continuing without a lost client, also with elastic membership | no | yes |
| `training.duration`, or `[stopping]` with evaluations by time | no | yes |
| quorums, over-selection, buffers of uploads, sites | no | no |
| robust aggregation, weights by samples, personal layers | no | no |
| slow links, message loss, compression, adaptive clipping | yes | yes |
"""


def task_table():
    lines = [f"| feature | {' | '.join(DECLARATIONS)} |", "|---" * (len(DECLARATIONS) + 1) + "|"]
    for name, _, refused in TASK_FEATURES:
        cells = ["no" if i in refused else "yes" for i in range(len(DECLARATIONS))]
        lines.append(f"| {name} | {' | '.join(cells)} |")
    return [TASK_TEXT, *lines]


def options_of(protocol):
    if protocol == "diloco, servers":
        return {"min_workers"}
    listed = json.loads(program("list", "protocols", "--json"))["components"]
    keys = [
        {option["key"] for option in entry["options"]}
        for entry in listed
        if entry["name"] == protocol
    ]
    return keys[0] if keys and "collective" not in keys[0] else set()


def footnote(protocol, feature):
    for number, (_, refused, names) in enumerate(REFUSALS, 1):
        if refused is feature and protocol in names.split():
            return number
    return None


def table():
    names = [feature.__name__.replace("_", " ") for feature in FEATURES]
    lines = [
        "# Protocols and features",
        "",
        "Generated by [test_feature_table.py]"
        "(../../../tests/runtime/python/methods/test_feature_table.py),",
        'which trains each protocol with each feature. "Yes" means that the run completes, and',
        '"exact" that it also ends with the parameters of a run without message loss. "No" means',
        "that the scenario is refused, for the numbered reason below the table.",
        "",
        "Each cell is a run of its own. It uses `top_k`, aggregates by `median`, loses 10 % of the",
        "messages, or restarts a training node. The restart uses `min_workers = 1` if the",
        "protocol has that option. The last column is a run with `--processes 2`.",
        "",
        f"| protocol | {' | '.join(names)} |",
        "|---" * (len(names) + 1) + "|",
    ]
    for protocol in protocols():
        cells = []
        for feature in FEATURES:
            number = footnote(protocol, feature)
            works = "exact" if feature is message_loss and protocol in LOSSLESS else "yes"
            cells.append(f"no ({number})" if number else works)
        lines.append(f"| {protocol} | {' | '.join(cells)} |")
    notes = [f"{number}. {reason}" for number, (reason, *_) in enumerate(REFUSALS, 1)]
    return "\n".join([*lines, "", *notes, "", *task_table(), "", PRIVACY_TEXT])


def test_the_published_table_is_current():
    assert TABLE.read_text() == table()


@pytest.mark.matrix(34)
@pytest.mark.parametrize("feature", FEATURES)
@pytest.mark.parametrize("protocol", protocols())
def test_pair(sandbox, protocol, feature):
    if footnote(protocol, feature):
        feature(Experiment(sandbox, protocol), code=2)
    else:
        feature(Experiment(sandbox, protocol))


@pytest.mark.matrix(22)
@pytest.mark.parametrize("declaration", range(len(DECLARATIONS)))
@pytest.mark.parametrize(("name", "setting", "refused"), TASK_FEATURES)
def test_task_declaration(sandbox, declaration, name, setting, refused):
    shutil.copytree(EXAMPLES, sandbox.path / "parts", dirs_exist_ok=True)
    (sandbox.path / "parts/empty.toml").write_text("nodes.count = 4")
    fields = list(DECLARATIONS.values())[declaration]
    settings = [
        "task.python=parts/variants.py:changed",
        *(f'task.options.{field}="{source}"' for field, source in fields.items()),
        *([] if setting.startswith("protocol") else ["protocol.python=parts/pipeline.py:GPipe"]),
        setting,
    ]
    flags = [f"--set={setting}" for setting in settings]
    code = 2 if declaration in refused else 0
    output = sandbox.command("check", "parts/empty.toml", "--trust", *flags, code=code)
    fact = ("the task has parts", "node 1 has no training samples", "data is aligned")[declaration]
    assert (fact in output) == (declaration in refused)


if __name__ == "__main__":
    TABLE.write_text(table())
