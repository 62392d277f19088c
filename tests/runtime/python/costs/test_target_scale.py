"""Timeouts, transfers and step times at the scale of a target model."""

import json

import pytest
from pytest import approx

SCENARIO = """
nodes.count = 4
data = {name = "synthetic", height = 8, width = 8, train = 64, test = 8}
model = {name = "mlp", hidden = [64]}
training = {batch_size = 4, steps = 4}
target = {parameters = 1e9, timing_only = true}
compute.step_time = "1s"
network = {uplink = "10Gbit/s", latency = "2ms"}
"""
SLOW = "network.uplink=10Mbit/s"
SERVER = "protocol.name=sync_sgd"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "m.csv").write_text("from,to,bandwidth\n0,1,5Mbit/s\n")
    return sandbox


def run(box, *settings):
    box.train("s", *settings, flags=["--force"])
    return json.loads((box.path / "out/summary.json").read_text())


def check(box, *settings, file="s.toml"):
    return box.command("check", file, *(f"--set={setting}" for setting in settings))


# -- the default timeout --------------------------------------------------------------------------


@pytest.mark.parametrize(
    "settings",
    [
        [SLOW],
        [SLOW, SERVER, "nodes.count=16"],
        [SLOW, "protocol.name=ad_psgd"],
        [
            SLOW,
            "protocol.name=pdmm_isvr",
            "nodes.count=12",
            "communication={kind='round', steps=12}",
        ],
        ["nodes.count=2", "network.matrix=m.csv"],
        [
            "topology.kind=full",
            "site=[{name='a', uplink='20Mbit/s'}]",
            "host=[{nodes=[0], site='a'}]",
        ],
        ["network={latency='100ms', max_window=65536}"],
        ["network={latency='50ms', packet_loss=0.01}"],
        ["link.bandwidth=1MB/s"],
        ["node=[{id=1, slowdown=5000}]"],
        ["node=[{id=1, memory_bandwidth='1MB/s'}]"],
    ],
)
@pytest.mark.matrix(3)
def test_default_timeout_outlasts_every_wait(box, settings):
    patient = run(box, *settings, "communication.timeout=1000h")
    # Probes add a little traffic.
    assert run(box, *settings)["virtual_seconds"] == approx(patient["virtual_seconds"], rel=0.01)


def test_default_timeout_is_short_on_fast_links(box):
    """The neighbors of a crashed node wait for it until their exchanges time out."""
    assert run(box, "fault=[{node=1, at='2s'}]")["virtual_seconds"] < 200


# -- long transfers and runs ----------------------------------------------------------------------


@pytest.mark.parametrize("loss", [0, 0.001])
def test_long_transfer_has_the_rate_of_short_ones(box, loss):
    """Simulating each round trip of the long one would take hours."""
    settings = "nodes.count=2", "compute.step_time=1ns", "protocol.mix=fresh"
    settings += (f"network={{latency='5ms', packet_loss={loss}, queueing='fair'}}",)
    # Messages of up to 47 MB are simulated in full.
    short = run(box, *settings, "target.parameters=1e7", "training.steps=100")
    long = run(box, *settings, "target.parameters=1e13", "training.steps=10")
    assert long["virtual_seconds"] / 1e5 == approx(short["virtual_seconds"], rel=0.1)


@pytest.mark.parametrize(
    "settings",
    [
        ["compute.slowdown=1e8", "training.steps=100"],
        ["compute.slowdown=1e20"],
        ["target.parameters=1e13", "compute={memory_bandwidth='1MB/s', slowdown=1000}"],
        ["target.parameters=1e13", "network.uplink=10kbit/s"],
    ],
)
@pytest.mark.matrix(2)
def test_clock_does_not_overflow(box, settings):
    output = box.train("s", *settings, "communication.timeout=262800h", code=2)
    assert "the simulated time exceeds 30 years" in output


# -- what a target stands for ---------------------------------------------------------------------


def test_frozen_parameters_cost_flops_but_no_traffic(box):
    settings = "target.tokens_per_step=1000", "compute={peak_tflops=1, mfu=1}"
    settings += ("protocol.name=allreduce_sgd",)
    alone = run(box, *settings, "target.shapes=['1000x1000']")
    result = run(box, *settings, "target.shapes=['1000x1000', 'frozen 1000000x1000']")
    assert result["bytes_sent"] == alone["bytes_sent"]
    computing = result["compute_utilization"] * result["virtual_seconds"]
    assert computing == approx(4 * 1000 * (6 * 1e6 + 4 * 1e9) / 1e12)


def test_note_about_personal_tensors(box):
    assert "note: target: personal tensors" in check(box, "model.tensors={'fc1.*'='personal'}")


def test_check_says_that_it_ignores_compression(box):
    assert "in total, before compression" in check(
        box, "protocol={name='fedavg', compressor='sign'}"
    )
