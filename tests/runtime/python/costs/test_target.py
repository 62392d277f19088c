"""Runs that train a small proxy model, but simulate the time and traffic of a [target].

They are compared with runs that really train the target, and with closed forms.
"""

import json
import re
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from pytest import approx

from methods.test_feature_table import FEDERATED, SETTINGS, program, protocols

SCENARIOS = Path(__file__).parents[4] / "scenarios"
NODES = 4
SCENARIO = f"""
nodes.count = {NODES}
data = {{name = "synthetic", height = 8, width = 8, train = 64, test = 8}}
model = {{name = "mlp", hidden = [64, 64]}}
training.batch_size = 4
communication.timeout = "60s"
compute.step_time = "2ms"
network = {{uplink = "50Mbit/s", downlink = "200Mbit/s", latency = "2ms"}}
"""
#: 111 times the 8,970 parameters of the proxy.
LARGE = "model.hidden=[960, 960]"
TARGET = "target.shapes=['960x64', '960', '960x960', '960', '10x960', '10']"
STEPS = "training.steps=12"
COMPRESSORS = "top_k", "random_k", "half", "quantize8", "quantize4", "sign", "powersgd", "caps"
#: How much `caps` skips depends on the values of the model, so the proxy could not predict it.
#: These settings make it skip nothing. Without weight decay, a ring would still omit the zero
#: gradients of inactive ReLUs.
SKIPS_NOTHING = ["protocol.block=0", "protocol.precision=full", "optimizer.weight_decay=0.1"]
OWN_SETTINGS = {
    **SETTINGS,
    "choco_sgd": ["protocol.compressor='none'"],
    "allreduce_sgd, int8": ["protocol.allreduce_dtype='int8'", "protocol.buckets=3"],
    "allreduce_sgd, bfloat16": ["protocol.allreduce_dtype='bfloat16'"],
    "sync_sgd, split": ["protocol.servers=3"],
}


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def run(box, *settings, out="out", threads=1):
    box.train("s", *settings, out=out, threads=threads, flags=["--force"])
    return summary(box, out)


def events(box, out, columns="time, kind, source, destination, bytes, digest"):
    with closing(sqlite3.connect(box.path / out / "run.caps")) as database:
        return database.execute(f"SELECT {columns} FROM event ORDER BY sequence").fetchall()


def assert_predicts(box, *settings):
    """The proxy predicts the time and the traffic of the large model within 3 %."""
    settings = "recording.level='off'", *settings
    trained = run(box, *settings, LARGE)
    predicted = run(box, *settings, TARGET)
    assert trained["parameters"] == predicted["target"]["parameters"]
    assert trained["parameters"] > 100 * predicted["parameters"]
    for key in "virtual_seconds", "bytes_sent":
        assert predicted[key] == approx(trained[key], rel=0.03), key


def settings_of(protocol):
    name = protocol.partition(",")[0]
    length = "training.rounds=2" if name in FEDERATED else STEPS
    return [f"protocol.name='{name}'", length, *OWN_SETTINGS.get(protocol, ())]


# -- against a trained model ----------------------------------------------------------------------


def all_pairs():
    """Lists each protocol alone and with each compressor that it accepts."""
    listed = json.loads(program("list", "protocols", "--json"))["components"]
    options = {
        entry["name"]: {option["key"]: option for option in entry["options"]} for entry in listed
    }
    for protocol in sorted({*protocols(), *OWN_SETTINGS}):
        yield protocol, "none"
        compressor = options[protocol.partition(",")[0]].get("compressor")
        if compressor and not protocol.startswith("allreduce_sgd,"):
            yield from ((protocol, name) for name in COMPRESSORS if name in compressor["type"])


PAIRS = list(all_pairs())
QUICK_PAIRS = {
    ("allreduce_sgd, int8", "none"),
    ("dsgd", "top_k"),
    ("fedavg", "sign"),
    ("sparseloco", "none"),
}


@pytest.mark.parametrize(
    "protocol, compressor",
    [pytest.param(*pair, marks=() if pair in QUICK_PAIRS else pytest.mark.long) for pair in PAIRS],
)
def test_prediction(box, protocol, compressor):
    settings = settings_of(protocol)
    if compressor != "none":
        settings.append(f"protocol.compressor='{compressor}'")
    if compressor == "caps":
        settings += SKIPS_NOTHING
    assert_predicts(box, *settings)


@pytest.mark.matrix(30)
@pytest.mark.parametrize(
    "protocol, compressor",
    [
        pair
        for pair in PAIRS
        if pair[1] == "none" or pair[0] in ("dsgd", "allreduce_sgd", "sync_sgd, split")
    ],
)
def test_own_shapes_change_nothing(box, protocol, compressor):
    """A target with the proxy's own shapes gives the events of a run without a target."""
    settings = [*settings_of(protocol), "host=[{nodes=[0, 1]}]", "training.accumulation_steps=3"]
    if compressor != "none":
        settings.append(f"protocol.compressor='{compressor}'")
    run(box, *settings, out="plain")
    run(box, *settings, TARGET.replace("960", "64"))
    assert events(box, "out") == events(box, "plain")


@pytest.mark.matrix(3)
@pytest.mark.parametrize("protocol", ["allreduce_sgd", "dsgd", "sync_sgd, split"])
def test_state_transfer(box, protocol):
    """A node that joins late receives the weights and the state of Adam."""
    join = "fault=[{node=3, kind='join', at='1s'}]"
    assert_predicts(box, *settings_of(protocol), "training.steps=4", "optimizer.name='adam'", join)


def test_ring_replica(box):
    """A node that returns to a ring gets the state of its predecessor."""
    cut = "fault=[{node=3, kind='partition', at='1s', duration='3s'}]"
    settings = *settings_of("allreduce_sgd"), "optimizer.name='adam'", cut
    run(box, *settings, LARGE, out="trained")
    run(box, *settings, TARGET)
    trained, predicted = (dict(events(box, out, "kind, bytes")) for out in ("trained", "out"))
    assert predicted["ring_replica"] == approx(trained["ring_replica"], rel=1e-3)


@pytest.mark.long
@pytest.mark.parametrize("protocol", ["demo", "sparseloco", "allreduce_sgd, int8", "diloco"])
def test_own_shapes_change_no_copied_state(box, protocol):
    faults = (
        "fault=[{node=2, kind='join', at='20ms'},"
        " {node=3, kind='partition', at='60ms', duration='3s'}]"
    )
    settings = *settings_of(protocol), "training.steps=60", faults
    run(box, *settings, out="plain")
    run(box, *settings, TARGET.replace("960", "64"))
    assert events(box, "out") == events(box, "plain")


def test_uneven_slices(box):
    """Slices of whole tensors give one server 93 % of the target, but only 46 % of the proxy."""
    settings = *settings_of("sync_sgd, split"), "protocol.compressor='powersgd'"
    assert_predicts(box, *settings, "training.steps=3", "compute.memory_bandwidth='100MB/s'")


def test_a_single_range_keeps_its_header(box):
    """A bias of the proxy is the fragment that stands for the target's largest matrix."""
    settings = STEPS, "protocol={name='streaming_diloco', compressor='caps'}", *SKIPS_NOTHING
    trained, predicted = (run(box, *settings, model)["bytes_sent"] for model in (LARGE, TARGET))
    assert predicted == approx(trained, rel=1e-3)


def test_shared_host(box):
    """A tensor for several nodes of a host crosses the network once."""
    assert_predicts(box, "training.steps=4", "topology.kind='full'", "host=[{nodes=[0, 1, 2]}]")


@pytest.mark.long
@pytest.mark.parametrize(
    "settings",
    [
        [f"protocol.python='{SCENARIOS}/examples/protocols/diloco.py:DiLoCo'"],
        ["protocol.python='peers.py:Tracking'"],
        ["protocol={name='sync_sgd', compressor='python', compressor_class='compressors.py:Sign'}"],
        ["protocol={name='dsgd', compressor='python', compressor_class='compressors.py:TopK'}"],
    ],
)
def test_python(box, settings):
    assert_predicts(box, STEPS, *settings)


# -- against closed forms -------------------------------------------------------------------------

SIDE = 100_000
#: Larger than 32-bit indices allow.
HUGE = f"target={{shapes=['{SIDE}x{SIDE}', '{SIDE}'], dtype='bfloat16'}}"
NUMEL = SIDE * SIDE + SIDE


@pytest.mark.parametrize(
    "protocol, message_bytes",
    [
        ("name='dsgd'", 2 * NUMEL),
        ("name='dsgd', compressor='powersgd', rank=4", 2 * (4 * 2 * SIDE + SIDE)),
        ("name='allreduce_sgd', compressor='sign', block=64", NUMEL / 8 + 4 * NUMEL / 64),
        # Chunks are 50 x 50, with indices of 12 bits.
        ("name='demo', top_k=8", SIDE * SIDE / 2500 * 8 * (2 + 1.5) + SIDE / 50 * 8 * (2 + 0.75)),
    ],
)
@pytest.mark.matrix(2)
def test_message_size(box, protocol, message_bytes):
    run(box, HUGE, "training.steps=2", f"protocol={{{protocol}}}", "communication.timeout='600min'")
    largest = max(size or 0 for (size,) in events(box, "out", "bytes"))
    assert 0 < largest - message_bytes < 300  # the envelope


def test_diloco_10b(box):
    """Eight servers send 20 GB to each worker, and then exchange as much in two rounds."""
    output = box.train(SCENARIOS / "features/diloco_10b", flags=["--record=off"])
    result = summary(box)
    sent = 5 * 64 * 20e9
    assert result["bytes_sent"] == approx(sent, rel=1e-4)
    # An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream.
    sending = sent * 1514 / 1448 / (8 * 1.25e9)
    computing = 1000 * 6 * 10e9 * 131072 / (7912e12 * 0.4)
    assert result["virtual_seconds"] == approx(computing + sending, rel=0.005)
    assert "projected to a target model with 10 B parameters in bfloat16" in output


# -- timing only ----------------------------------------------------------------------------------


@pytest.mark.matrix(3)
@pytest.mark.parametrize("protocol", ["streaming_diloco", "fedavg", "allreduce_sgd, int8"])
def test_timing_only(box, protocol):
    """A timing-only run has the events of a run that trains, but reports no results of training."""
    run(box, TARGET, *settings_of(protocol), out="trained")
    result = run(box, TARGET, *settings_of(protocol), "target.timing_only=true")
    columns = "time, kind, source, destination, bytes"
    assert events(box, "out", columns) == events(box, "trained", columns)
    assert "No gradients" in result["target"]["note"]
    assert not list((box.path / "out").glob("*.safetensors"))
    assert not any(row["train_loss"] or row["test_loss"] for row in box.metrics())
    assert "trains no model" in box.command("landscape", "out", code=2)


# -- recordings and outputs -----------------------------------------------------------------------

MODULE = """
import torch

def build():
    print("building")
    table, head = torch.nn.Embedding(10**6, 10**4), torch.nn.Linear(10**4, 10**6, bias=False)
    head.weight = table.weight
    frozen = torch.nn.Linear(8, 8).requires_grad_(False)
    model = torch.nn.Sequential(table, torch.nn.Conv1d(2, 4, 3), frozen, head)
    model.experts = torch.nn.Parameter(torch.randn(8, 64, 32))
    return model
"""


@pytest.mark.long
def test_module_is_resolved_once(box):
    """The module takes 40 GB unless it is built on the meta device.

    The run saves its shapes, so later commands work after the module's file has been deleted.
    """
    file = box.path / "large.py"
    file.write_text(MODULE)
    settings = "target.python='large.py:build'", STEPS, "recording.snapshot_every=4steps"
    assert "# skipped: the code in target.python" in box.command(
        "check", "s.toml", f"--set={settings[0]}", "--set=target.dtype='float16'"
    )
    result = run(box, *settings, "communication.timeout='600min'", threads=2)
    shapes = '["matrix_stack 8x64x32", "1000000x10000", "4x2x3", "4", "frozen 72"]'
    assert f"shapes = {shapes}" in (box.path / "out/scenario.toml").read_text()
    note = result["target"]["note"]
    assert "Sequential with 10 B parameters" in note and "proxy" in note

    file.unlink()
    original = events(box, "out")
    middle = len(original) * 2 // 3
    box.command("replay", "--verify", f"--resume-at={middle}", "out/run.caps")
    assert note in box.command("fork", "out/run.caps", f"--at={middle}", "--out=fork")
    assert events(box, "fork") == original
    assert note in box.command("check", "out/scenario.toml")
    assert note in box.command("compare", "out/scenario.toml", "--out=compared")
    reported = box.command("report", "out")
    assert note in reported
    data = box.command("report-data", "out", "--quiet")
    links = json.loads(data[data.index('{"') :])["analysis"]["time_breakdown"]["links"]
    assert links[0]["utilization"] > 0.9  # messages exceed 32 bits
    assert note in (box.path / "out/report.html").read_text()


@pytest.mark.parametrize(
    "arguments, message",
    [
        (["--clock=real"], "needs the virtual clock"),
        (["--processes=2"], "needs the virtual clock"),
        (["protocol.compressor='powersgd'"], "depends on the matrix shapes"),
        (["target={parameters=1e9, shapes=['4']}"], "parameters and shapes each describe"),
        (["target.shapes=['4x']"], "expected a shape such as"),
        (["target.shapes=['4000000000x4000000000']"], "more than 1e+13 parameters"),
        (["target.shapes=['frozen 4']"], "all tensors are frozen"),
        (["target.parameters=1.5"], "expected a whole number"),
        (["target={parameters=0, dtype='float16'}"], "it requires target.parameters"),
        (["target.timing_only=true", "protocol.compressor='caps'"], "depend on their values"),
        (["target.timing_only=true", "stopping.target=0.9"], "depends on the loss"),
        pytest.param(["target.config='s.toml'"], "as JSON", marks=pytest.mark.long),
    ],
)
def test_refusal(box, arguments, message):
    flags = [argument for argument in arguments if argument.startswith("--")]
    settings = [argument for argument in arguments if argument not in flags]
    output = box.train("s", "target.parameters=1e9", *settings, flags=flags, code=2)
    assert re.search(f"^error: .*target.*{re.escape(message)}", output, re.MULTILINE), output


def test_coarse_proxy(box):
    """1 % of a slice of 140 parameters is rounded from 1.4 elements to 1, which is 29 % less."""
    protocol = "protocol={name='sync_sgd', servers=64, compressor='top_k'}"
    output = box.command("check", "s.toml", "--set=target.parameters=1e9", f"--set={protocol}")
    assert "projected traffic is off by 29 %" in output
